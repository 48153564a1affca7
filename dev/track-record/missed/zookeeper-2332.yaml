# A server is killed between creating a log file and writing its header. It cannot start again.
# npx ftest --runtime sim --schedule dev/track-record/missed/zookeeper-2332.yaml --seed 1 --program-dir zookeeper-3.9.2  # exits with 1
ftest-schedule: 1
test:
  target: zookeeper
  workload: set
  nodes: 3
  rate: 5
  time-limit: 4
  op-timeout: 1
  settle-timeout: 8
faults:
  - at 0 s restore-disks
  - at 1 s kill n1
  - at 2 s start n1 wait 0 ms
  - at 2 s kill n1 on io:open /data/*/log.*
  - at 3 s start n1 wait 0 ms
