CREATE TABLE que_jobs (id serial PRIMARY KEY, job_class text NOT NULL, counter int NOT NULL);
CREATE TABLE que_lockers (pid int PRIMARY KEY);
