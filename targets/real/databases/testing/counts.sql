CREATE TABLE counts (name text NOT NULL, amount int NOT NULL);
