# A replica loses the messages after a flipped bit, keeps later ones, and serves reads. This seed of the fault selects the message block.
# The graceful stop compacts the Raft log, and the kill makes the server rebuild its index from the block.
# npx ftest --runtime sim --schedule dev/track-record/missed/nats-7549.yaml --seed 1 --program-dir nats-server-2.12.1  # exits with 1
ftest-schedule: 1
test:
  target: nats
  nodes: 3
  rate: 50
  time-limit: 4
  target-option: sync_interval=always
faults:
  - at 2 s stop n2
  - at 2.1 s bitflip n2 probability 0.000001 seed 6
  - at 2.5 s start n2
  - at 3.5 s kill n2
  - at 3.6 s start n2
