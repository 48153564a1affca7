CREATE TABLE articles (id serial PRIMARY KEY, title text NOT NULL);
CREATE TABLE revisions (article int NOT NULL);
CREATE TABLE search_index (article int PRIMARY KEY, title text NOT NULL);
