# A power failure undoes the rename of the manifest, so Redis loads the files from before the rewrite. Only this disk model shows it.
# npx ftest --runtime sim --schedule dev/track-record/missed/redis-10737.yaml --seed 1 --program-dir redis-7.0.0  # exits with 1
ftest-schedule: 1
test:
  target: redis
  workload: set
  nodes: 1
  disk-model: posix
  target-option: appendfsync=always
episodes:
  - - at 0 s send 4 writes
    - at 0.1 s operate rewrite-aof n1
    - at 0.5 s send 4 writes
    - at 0.6 s lose-unfsynced n1
    - at 0.6 s start n1
    - at 0.6 s check
