CREATE TABLE visits (id int PRIMARY KEY, total int NOT NULL);
INSERT INTO visits VALUES (1, 0);
