CREATE TABLE wallets (id serial PRIMARY KEY, balance int NOT NULL DEFAULT 0);
