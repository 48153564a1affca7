# One server loses power, and forms a majority with another that has missed the same messages. The replicas diverge for good.
# npx ftest --runtime sim --schedule dev/track-record/missed/nats-7567.yaml --seed 1 --program-dir nats-server-2.12.1  # exits with 1
ftest-schedule: 1
test:
  target: nats
  nodes: 3
  rate: 5
  time-limit: 36
  op-timeout: 1
faults:
  - at 1 s pause n1
  - at 14 s pause n3
  - at 14 s lose-unfsynced n2
  - at 14.1 s resume n1
  - at 14.1 s start n2 wait 0 ms
  - at 32 s resume n3
