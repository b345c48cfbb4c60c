version: 1
name: drifting-clock
proves: >-
  Clock drift is detected before it affects a limit, session or idempotency key.
  Players are unaffected.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, fault: clock_drift, with: {ppm: 200000}, select: role=leader & shard=1, for: 25s}
slo: {rto_p99: 2s}
