CREATE TABLE accounts (id int PRIMARY KEY, balance int NOT NULL, name text, indexed_name text);
INSERT INTO accounts VALUES (1, 100, 'first', 'first');
CREATE TABLE orders (id serial PRIMARY KEY, state text NOT NULL DEFAULT 'new', created_at timestamptz NOT NULL DEFAULT now());
CREATE TABLE jobs (id serial PRIMARY KEY, order_id int, done bool NOT NULL DEFAULT false, attempts int NOT NULL DEFAULT 0, lease timestamptz);
CREATE TABLE invoices (id serial PRIMARY KEY, order_id int);
CREATE TABLE events (id text PRIMARY KEY);
