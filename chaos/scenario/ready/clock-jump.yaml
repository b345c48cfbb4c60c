version: 1
name: clock-jump
proves: >-
  A one-hour jump of a node's clock affects no limit, session or idempotency key.
  A leader with a wrong clock transfers leadership.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, every: 15s, until: 35s, fault: clock_jump, with: {by: 1h}, select: role=leader & shard=1, for: 8s}
slo: {rto_p99: 2s}
