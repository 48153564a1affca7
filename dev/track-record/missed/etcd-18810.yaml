# After a failed defragmentation, the next write dereferences a nil transaction. The panic is in the log of n1.
# The run is valid, because the failed call excuses the exit.
# npx ftest --runtime sim --schedule dev/track-record/missed/etcd-18810.yaml --seed 1 --program-dir etcd-3.5.1  # exits with 0
ftest-schedule: 1
test:
  target: etcd
  nodes: 1
episodes:
  - - at 0 s send 4 writes
    - at 0.2 s fail-call n1 with ENOSPC in "pwrite /var/lib/etcd/data/member/snap/db.tmp"
    - at 0.2 s operate defragment n1
    - at 0.4 s send 4 writes
    - at 0.6 s restore-calls
    - at 0.6 s check
