version: 1
name: starved-leader
proves: >-
  A leader with a fifth of its CPU time responds slowly or loses leadership.
  It never acknowledges an operation that a quorum has not stored.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, every: 20s, until: 25s, fault: starve, with: {share: 20}, select: role=leader & shard=1, for: 10s}
slo: {rto_p99: 4s}
