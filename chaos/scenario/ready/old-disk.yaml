version: 1
name: old-disk
proves: >-
  A node that restarts with an old data directory is rejected, because it could vote twice in a term.
  No acknowledged operation depends on that node.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 20s, fault: old_disk, with: {age: 10s}, select: role=follower & shard=1 & count=1, for: 8s}
slo: {rto_p99: 1s}
