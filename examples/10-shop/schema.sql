CREATE TABLE accounts (id int PRIMARY KEY, balance int NOT NULL);
-- The workload bank starts with 100 in eight accounts.
INSERT INTO accounts SELECT id, CASE WHEN id < 4 THEN 13 ELSE 12 END FROM generate_series(0, 7) AS id;

CREATE TABLE tickets (seat int NOT NULL);

-- A client that loses power would otherwise hold its locks for hours.
ALTER ROLE CURRENT_USER SET idle_in_transaction_session_timeout = '5s';
