CREATE TABLE accounts (id int PRIMARY KEY, balance int NOT NULL, scans int NOT NULL DEFAULT 0, etag text, last_item text, seen timestamptz);
INSERT INTO accounts (id, balance) VALUES (1, 10), (2, 10);
CREATE TABLE items (id text PRIMARY KEY, account int REFERENCES accounts, position int, created timestamptz DEFAULT clock_timestamp());
CREATE TABLE parts (id bigserial PRIMARY KEY, item text REFERENCES items ON DELETE CASCADE, data jsonb);
CREATE TABLE receipts (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, code text, pin int, took_ms int, expires bigint);
CREATE TABLE outbox (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), payload text, sent timestamptz);
CREATE TABLE events (text text, at timestamptz DEFAULT now());
CREATE TABLE beats (id bigint, at timestamptz DEFAULT now());
CREATE SEQUENCE shared;
