version: 1
name: full-disk
proves: >-
  A node with a full disk stops at the first failed write and recovers once there is space.
  No operation that it acknowledged is lost.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, every: 18s, until: 23s, fault: disk_full, select: role=leader & shard=1, for: 6s}
slo: {rto_p99: 3s}
