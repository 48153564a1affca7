# Episodes for any cluster of three nodes. The last only turns the disk model on, because NATS does not tolerate power failures.
ftest-schedule: 1
episodes:
  - - at 0 s send 3 ops every 8 ms
    - at 0.04 s send 6 ops
    - at 0.053 s kill leader
    - at 0.06 s start all wait 5000 ms
    - at 0.3 s send 12 ops every 100 ms
    - at 2 s check
  - - at 0 s isolate leader
    - at 0.01 s send 12 ops every 200 ms
    - at 2.5 s heal
    - at 2.5 s send 6 ops
    - at 2.6 s pause n1
    - at 2.6 s send 6 ops every 50 ms
    - at 3 s resume all
    - at 3.2 s check
  - - at 0 s send 12 ops every 2 ms
    - at 0.02 s kill n2
    - at 0.03 s send 12 ops every 20 ms
    - at 0.3 s start all wait 5000 ms
    - at 0.3 s send 6 ops every 50 ms
    - at 1 s check
  - - at 0 s restore-disks
