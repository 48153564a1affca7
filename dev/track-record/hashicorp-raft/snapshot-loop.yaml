# The isolated leader logs entries that it cannot commit. Its successor takes a snapshot while the clients are blocked.
ftest-schedule: 1
test:
  target: hraft
  nodes: 3
  workload: register
  concurrency: 12
  rate: 20
  # Each round of the loop costs real time. Healthy nodes converge well within this limit.
  settle-timeout: 8
  op-timeout: 10
  time-limit: 8
  target-option: trailing=1
faults:
  - at 2.2 s isolate leader
  - at 5 s operate snapshot all every 200 ms
  - at 6 s end-operations
  - at 7 s heal
