# A leader that is stuck in a sync revokes the leases that its successor has renewed. A pause of the leader works too.
# npx ftest --runtime sim --schedule dev/track-record/missed/etcd-15247.yaml --seed 1 --program-dir etcd-3.5.1  # exits with 1
ftest-schedule: 1
test:
  target: etcd
  workload: lease
  nodes: 3
  concurrency: 12
  op-timeout: 1
episodes:
  - - at 0 s send 30 ops every 5 ms
    - at 0.3 s stall leader for 5 s in "fdatasync /var/lib/etcd/data/member/wal"
    - at 0.3 s send 2 writes
    - at 3 s send 16 ops every 20 ms
    - at 5.6 s send 6 reads
    - at 5.8 s end
