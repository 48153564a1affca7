# A kill before the last commit of a compaction loses the latest revision if that was a delete. The next write reuses its number.
# npx ftest --runtime sim --schedule dev/track-record/missed/etcd-17780.yaml --seed 1 --program-dir etcd-3.5.12  # exits with 1
ftest-schedule: 1
test:
  target: etcd
  workload: watch
  nodes: 1
  target-option: compaction-batch-limit=1
episodes:
  - - at 0 s send 20 ops every 5 ms
    - at 0.2 s kill n1 within 1 s on log:finished scheduled compaction
    - at 0.2 s operate compact n1
    - at 0.7 s start n1
    - at 0.7 s check
