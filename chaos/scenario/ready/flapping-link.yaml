version: 1
name: flapping-link
proves: >-
  A link that fails several times a second adds latency but loses no money.
  Leadership does not move with each flap.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, every: 20s, until: 45s, fault: flap, with: {every: 300ms}, select: region=us-east, for: 10s}
slo: {rto_p99: 2s}
