CREATE TABLE accounts (id int PRIMARY KEY, balance int NOT NULL);
INSERT INTO accounts SELECT id, CASE WHEN id < 4 THEN 13 ELSE 12 END FROM generate_series(0, 7) AS id;

CREATE TABLE tasks (id int PRIMARY KEY, done boolean NOT NULL DEFAULT false);
