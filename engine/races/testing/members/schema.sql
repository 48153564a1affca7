CREATE TABLE members (id serial PRIMARY KEY, email text NOT NULL);
CREATE TABLE groups (id serial PRIMARY KEY);
CREATE TABLE visits (total int NOT NULL);
CREATE TABLE drafts (id int PRIMARY KEY);
CREATE TABLE audit_log (action text NOT NULL);
INSERT INTO visits VALUES (0);
INSERT INTO drafts VALUES (1);
