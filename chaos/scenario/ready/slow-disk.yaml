version: 1
name: slow-disk
proves: >-
  A leader with a slow disk transfers leadership instead of delaying every player.
  Nothing is acknowledged before it is durable on a quorum, however long that takes.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, every: 16s, until: 37s, fault: disk_slow, with: {by: 800ms}, select: role=leader & shard=1, for: 8s}
slo: {rto_p99: 4s}
