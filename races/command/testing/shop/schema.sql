CREATE TABLE carts (id serial PRIMARY KEY, token text NOT NULL, is_paid boolean NOT NULL DEFAULT false);
CREATE TABLE stock (item int PRIMARY KEY, count int NOT NULL);
INSERT INTO stock VALUES (1, 10);
CREATE TABLE orders (id serial PRIMARY KEY, is_confirmed boolean NOT NULL DEFAULT false);
CREATE TABLE lines (order_id int REFERENCES orders);
CREATE TABLE names (name text PRIMARY KEY);
CREATE TABLE notes (text text);
