CREATE TABLE users (id int PRIMARY KEY);
CREATE TABLE emails (recipient int PRIMARY KEY);
CREATE TABLE outbox (id int PRIMARY KEY);
