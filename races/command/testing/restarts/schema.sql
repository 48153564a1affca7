CREATE TABLE imports (name text PRIMARY KEY);
CREATE TABLE items (name text PRIMARY KEY);
CREATE TABLE orders (name text PRIMARY KEY);
CREATE TABLE receipts (name text PRIMARY KEY);
CREATE TABLE visits (id int PRIMARY KEY, total int NOT NULL);
INSERT INTO visits VALUES (1, 0);
