CREATE TABLE tickets (seat int NOT NULL, is_mailed boolean NOT NULL DEFAULT false, token text DEFAULT 'hidden');
