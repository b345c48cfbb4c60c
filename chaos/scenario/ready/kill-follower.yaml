version: 1
name: kill-follower
proves: >-
  No request is rejected when a follower dies.
  The follower catches up after its restart.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, every: 12s, until: 53s, fault: kill, select: role=follower & shard=1 & count=1, for: 5s}
slo: {rto_p99: 1s}
