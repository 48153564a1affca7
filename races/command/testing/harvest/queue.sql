CREATE TABLE que_jobs (id serial PRIMARY KEY, job_class text NOT NULL, error_count int, counter int NOT NULL);
CREATE TABLE que_lockers (pid int PRIMARY KEY);
