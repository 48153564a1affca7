CREATE TABLE products (id int PRIMARY KEY, price int NOT NULL, version int NOT NULL DEFAULT 1);
INSERT INTO products SELECT id, 10 FROM generate_series(1, 6) AS id;
