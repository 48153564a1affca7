CREATE TABLE tickets (seat int NOT NULL);
CREATE TABLE invoices (seat int NOT NULL);
