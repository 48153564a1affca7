CREATE TABLE counters (id int PRIMARY KEY, total int NOT NULL, owner varchar(40));
