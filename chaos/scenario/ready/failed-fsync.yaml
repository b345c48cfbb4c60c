version: 1
name: failed-fsync
proves: >-
  A node stops after a failed fsync instead of retrying, because the disk contents are unknown.
  After a restart, its data agrees with the other replicas.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, every: 18s, until: 41s, fault: fsync_error, select: role=leader & shard=1, for: 6s}
slo: {rto_p99: 3s}
