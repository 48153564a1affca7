CREATE TABLE accounts (id int PRIMARY KEY, balance int NOT NULL);
CREATE TABLE users (email text);
CREATE TABLE doctors (id int PRIMARY KEY, on_call boolean NOT NULL);
CREATE TABLE visits (id int PRIMARY KEY, count int NOT NULL);
CREATE TABLE orders (id int PRIMARY KEY);
CREATE TABLE lines (id int PRIMARY KEY);
INSERT INTO accounts VALUES (1, 0), (2, 0);
INSERT INTO doctors VALUES (1, true), (2, true);
INSERT INTO visits VALUES (1, 0);
