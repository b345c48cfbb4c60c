version: 1
name: double-submit
proves: >-
  An operation sent to two nodes at once settles once, and both return the same result.
  This also holds while the leader is killed.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 4s, fault: double_submit, with: {players: 6}, for: 30s}
  - {at: 12s, fault: kill, select: role=leader & shard=1, for: 5s}
slo: {rto_p99: 2s}
