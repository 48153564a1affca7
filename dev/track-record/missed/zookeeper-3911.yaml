# A new leader commits two writes that its only follower has not logged, and the next leader discards them.
# The run is valid, because each read at n3 first opens a session, which waits for the log of n1.
# npx ftest --runtime sim --schedule dev/track-record/missed/zookeeper-3911.yaml --seed 1 --program-dir zookeeper-3.6.1  # exits with 0
ftest-schedule: 1
test:
  target: zookeeper
  key-count: 1
  nodes: 3
  op-timeout: 1
episodes:
  - - at 0 s restore-disks
    - at 0 s send 24 ops every 10 ms
    - at 0.3 s isolate n3
    - at 0.3 s send 4 writes to n3
    - at 0.5 s kill all
    - at 0.5 s heal
    - at 0.5 s stall n1 for 10 s skip 1 in "write /data/*/log"
    - at 0.5 s start n1 n3
    - at 1 s send 2 reads every 50 ms to n3
    - at 1.5 s send 2 reads every 50 ms to n3
    - at 3 s kill n1 n3
    - at 3 s restore-calls
    - at 3 s start n1 n2
    - at 3 s send 2 writes to n2
    - at 3.2 s start n3
    - at 3.2 s check
