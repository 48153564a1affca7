# Redis is down for longer than the blocking timeout of an idle worker, and jobs are added afterwards.
ftest-schedule: 1
test:
  target: bullmq
  config: ftest.config.mjs
  runtime: sim
  seed: 1
  concurrency: 2
  rate: 1
  time-limit: 25
faults:
  - at 2 s kill redis1
  - at 20 s start all
