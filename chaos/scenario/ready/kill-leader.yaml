version: 1
name: kill-leader
proves: >-
  Killing the leader never loses an acknowledged operation.
  On a LAN, players resume within a second, without manual intervention.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, every: 12s, until: 53s, fault: kill, select: role=leader & shard=1, for: 5s}
slo: {rto_p99: 1s}
