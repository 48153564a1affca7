CREATE TABLE duties (shift int, doctor int, is_on_call boolean NOT NULL, PRIMARY KEY (shift, doctor));
INSERT INTO duties VALUES (1, 1, true), (1, 2, true);
