# Kills before the rename, under a load at which a write is sometimes queued behind one that started while idle.
ftest-schedule: 1
test:
  target: steno
  config: ftest.config.mjs
  runtime: sim
  seed: 1
  concurrency: 20
  rate: 300
  time-limit: 5
faults:
  - at 0.1 s kill n1 on io:write /data/.~set
  - at 0.15 s start all
  - at 0.6 s kill n1 on io:write /data/.~set
  - at 0.65 s start all
  - at 1.1 s kill n1 on io:write /data/.~set
  - at 1.15 s start all
  - at 1.6 s kill n1 on io:write /data/.~set
  - at 1.65 s start all
  - at 2.1 s kill n1 on io:write /data/.~set
  - at 2.15 s start all
  - at 2.6 s kill n1 on io:write /data/.~set
  - at 2.65 s start all
  - at 3.1 s kill n1 on io:write /data/.~set
  - at 3.15 s start all
  - at 3.6 s kill n1 on io:write /data/.~set
  - at 3.65 s start all
  - at 4.1 s kill n1 on io:write /data/.~set
  - at 4.15 s start all
  - at 4.6 s kill n1 on io:write /data/.~set
  - at 4.65 s start all
