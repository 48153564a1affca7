# A defragmentation unmaps the database while a watch that catches up still points into it. The member dies in kvsToEvents.
# No write may arrive during the stall, because it would block the defragmentation.
# npx ftest --runtime sim --schedule dev/track-record/missed/etcd-13505.yaml --seed 1 --program-dir etcd-3.5.1  # exits with 1
ftest-schedule: 1
test:
  target: etcd
  workload: watch
  nodes: 1
episodes:
  - - at 0 s send 40 ops every 5 ms
    - at 0.5 s stall n1 for 500 ms in "code mvcc.kvsToEvents"
    - at 0.5 s send 20 reads every 2 ms
    - at 0.7 s operate defragment n1
    - at 1.3 s check
