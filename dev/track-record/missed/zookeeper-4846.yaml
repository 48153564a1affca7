# A snapshot stalls between its table of ACLs and a znode that then gets a new ACL. The server cannot replay its log over that snapshot.
# The tree must outgrow the first buffer of the snapshot. Reads are plain, because a sync can wait for a snapshot.
# npx ftest --runtime sim --schedule dev/track-record/missed/zookeeper-4846.yaml --seed 1 --program-dir zookeeper-3.9.2  # exits with 1
ftest-schedule: 1
test:
  target: zookeeper
  workload: rw-register
  nodes: 3
  key-count: 200
  key-dist: uniform
  settle-timeout: 8
  target-option: snap-count=100,reads=plain
episodes:
  - - at 0 s restore-disks
    - at 0 s send 150 ops every 10 ms
    - at 2 s stall n1 for 2.5 s in "write /data/version-2/snapshot"
    - at 2 s send 200 ops every 8 ms
    - at 3.7 s operate set-acl n2 every 20 ms
    - at 4.3 s end-operations
    - at 4.3 s kill n1 within 2 s on log:Snapshot taken
    - at 6.3 s start n1 wait 0 ms
    - at 6.3 s check
