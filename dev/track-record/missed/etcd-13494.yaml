# A member is killed after it has logged a received snapshot, and before it has installed its database. It panics at its next start.
# Its peers restart first, so that they have to send a snapshot.
# npx ftest --runtime sim --schedule dev/track-record/missed/etcd-13494.yaml --seed 1 --program-dir etcd-3.5.1  # exits with 1
ftest-schedule: 1
test:
  target: etcd
  nodes: 3
  workload: set
  rate: 10
  time-limit: 7
  target-option: snapshot-count=1
faults:
  - at 0.2 s kill n1
  - at 3 s kill n2 n3
  - at 3.1 s start n2 n3
  - at 5 s start n1 wait 0 ms
  - at 5.01 s kill n1 on log:applied incoming Raft snapshot
  - at 6 s start n1
