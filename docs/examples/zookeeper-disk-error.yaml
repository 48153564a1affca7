# A follower applies writes that wait behind a slow sync, and that sync fails. The follower rejoins, but its log lacks those writes.
# n1 has the lowest id, so it is rarely the leader.
ftest-schedule: 1
test:
  target: zookeeper
  workload: set
  rate: 100
  time-limit: 20
faults:
  - at 2 s slow-disk n1 64 times
  - at 3 s failed-fsync n1
  - at 4 s restore-disks
  - at 14 s kill n1
  - at 15 s start n1
