# A checkpoint fails to sync a table, and the next one succeeds without that data. A power failure then loses committed rows.
# npx ftest --runtime sim --schedule dev/track-record/missed/postgres-fsync.yaml --seed 1 --program-dir postgresql-10.6  # exits with 1
ftest-schedule: 1
test:
  target: postgres
  workload: set
episodes:
  - - at 0 s operate checkpoint n1
    - at 0.5 s send 8 writes every 5 ms
    - at 0.7 s fail-call n1 with EIO in "fsync /data/postgres/base"
    - at 0.7 s operate checkpoint n1
    - at 2 s operate checkpoint n1
    - at 3.5 s lose-unfsynced n1
    - at 3.5 s start n1
    - at 3.5 s check
