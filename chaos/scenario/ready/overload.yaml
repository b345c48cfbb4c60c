version: 1
name: overload
proves: >-
  Under ten times the load, excess requests are rejected at once instead of queueing indefinitely.
  Latency returns to normal when the load drops.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, fault: overload, with: {players: 240}, for: 20s}
slo: {rto_p99: 2s}
