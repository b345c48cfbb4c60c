version: 1
name: crash-loop
proves: >-
  A node that crashes after every start does not disturb the cluster.
  Once it stays up, it catches up within seconds.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, fault: crash_loop, with: {every: 2s}, select: region=us-east, for: 25s}
slo: {rto_p99: 1s}
