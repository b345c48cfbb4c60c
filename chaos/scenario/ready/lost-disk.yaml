version: 1
name: lost-disk
proves: >-
  A node that restarts with an empty disk is rejected, because it has lost acknowledged writes.
  The other nodes continue without it.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 6s, fault: lose_disk, select: role=follower & shard=1 & count=1, for: 8s}
slo: {rto_p99: 1s}
