CREATE TABLE wallets (id int PRIMARY KEY, balance int NOT NULL);
CREATE TABLE purchases (wallet int NOT NULL, amount int NOT NULL);
INSERT INTO wallets VALUES (1, 100);
