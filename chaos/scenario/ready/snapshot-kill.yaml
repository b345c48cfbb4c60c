version: 1
name: snapshot-kill
proves: >-
  A node that is killed while writing a snapshot recovers from the previous snapshot and its log.
  Snapshots under load delay players only briefly.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, every: 10s, until: 45s, fault: snapshot}
  - {at: 5100ms, every: 20s, until: 46s, fault: kill, select: role=follower & shard=1 & count=1, for: 5s}
slo: {rto_p99: 2s}
