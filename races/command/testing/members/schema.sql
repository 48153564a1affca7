CREATE TABLE members (id serial PRIMARY KEY, email text NOT NULL);
CREATE TABLE groups (id serial PRIMARY KEY);
CREATE TABLE visits (total int NOT NULL);
CREATE TABLE drafts (id int PRIMARY KEY);
CREATE TABLE audit_log (action text NOT NULL);
INSERT INTO visits VALUES (0);
INSERT INTO drafts VALUES (1);
CREATE TABLE actors (id serial PRIMARY KEY);
CREATE TABLE owners (name text NOT NULL);
CREATE FUNCTION check_owner() RETURNS trigger LANGUAGE plpgsql AS
  $$BEGIN IF EXISTS (SELECT FROM owners WHERE name = new.name) THEN RAISE 'taken'; END IF; RETURN new; END$$;
CREATE TRIGGER check_owner BEFORE INSERT ON owners FOR EACH ROW EXECUTE FUNCTION check_owner();
