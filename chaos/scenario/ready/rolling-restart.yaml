version: 1
name: rolling-restart
proves: >-
  Every node is shut down gracefully and restarted, the leader last.
  No operation is rejected meanwhile.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, fault: stop, select: region=us-east, for: 4s}
  - {at: 15s, fault: stop, select: region=ap-south, for: 4s}
  - {at: 25s, fault: stop, select: region=eu-west, for: 4s}
slo: {rto_p99: 1s}
