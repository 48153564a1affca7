# A follower logs the writes of an epoch that it missed, and is killed before it has stored that epoch's number.
# The cluster is idle when n1 returns, so the first sync is that of acceptedEpoch, and the second that of n1's log.
ftest-schedule: 1
test:
  target: zookeeper
  workload: set-full
  concurrency: 3
  time-limit: 50
faults:
  - at 3 s kill n1 n2 n3
  - at 4 s start n2 n3
  - at 25 s start n1 wait 0 ms
  - at 25 s kill n1 on fsync:2
  - at 35 s start n1
ops:
  - at 1 s client 1 add 1
  - at 18 s client 1 add 2
  - at 20 s client 1 add 3
  - at 48 s client 1 read
