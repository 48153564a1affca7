-- The only order has a constant id, so that its request is safe to retry, and every finding belongs to the task.
CREATE TABLE orders (id integer PRIMARY KEY, amount integer NOT NULL);

-- Only the fixed tasks set the idempotency key.
CREATE TABLE ledger (
  id serial PRIMARY KEY,
  order_id integer NOT NULL REFERENCES orders,
  amount integer NOT NULL,
  idempotency_key integer UNIQUE
);

CREATE TABLE accounts (id integer PRIMARY KEY, balance integer NOT NULL);
INSERT INTO accounts VALUES (1, 0);
