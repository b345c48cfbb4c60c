version: 1
name: power-loss
proves: >-
  A node that loses its unsynced writes loses nothing that it acknowledged.
  It restarts, catches up and votes again.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, every: 15s, until: 50s, fault: lose_unsynced, select: role=leader & shard=1, for: 5s}
slo: {rto_p99: 3s}
