CREATE TABLE tills (id int PRIMARY KEY, total int NOT NULL);
INSERT INTO tills VALUES (1, 0);
