CREATE TABLE carts (id serial PRIMARY KEY, created_at timestamptz NOT NULL DEFAULT now());
CREATE TABLE items (cart int);
CREATE TABLE reports (total int);
