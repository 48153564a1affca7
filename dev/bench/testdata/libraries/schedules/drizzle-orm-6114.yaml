# Connections have sent BEGIN when the database is killed, until all ten have leaked.
ftest-schedule: 1
test:
  target: drizzle-orm
  config: ftest.config.mjs
  runtime: sim
  seed: 1
  nodes: 1
  concurrency: 20
  rate: 20
  time-limit: 13
faults:
  - at 0.7 s pause db1
  - at 0.9 s kill db1
  - at 0.95 s start all
  - at 1.7 s pause db1
  - at 1.9 s kill db1
  - at 1.95 s start all
  - at 2.7 s pause db1
  - at 2.9 s kill db1
  - at 2.95 s start all
  - at 3.7 s pause db1
  - at 3.9 s kill db1
  - at 3.95 s start all
  - at 4.7 s pause db1
  - at 4.9 s kill db1
  - at 4.95 s start all
  - at 5.7 s pause db1
  - at 5.9 s kill db1
  - at 5.95 s start all
  - at 6.7 s pause db1
  - at 6.9 s kill db1
  - at 6.95 s start all
  - at 7.7 s pause db1
  - at 7.9 s kill db1
  - at 7.95 s start all
  - at 8.7 s pause db1
  - at 8.9 s kill db1
  - at 8.95 s start all
  - at 9.7 s pause db1
  - at 9.9 s kill db1
  - at 9.95 s start all
  - at 10.7 s pause db1
  - at 10.9 s kill db1
  - at 10.95 s start all
  - at 11.7 s pause db1
  - at 11.9 s kill db1
  - at 11.95 s start all
