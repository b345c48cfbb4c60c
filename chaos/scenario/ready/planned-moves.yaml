version: 1
name: planned-moves
proves: >-
  Repeated leadership transfers cause no rejected requests.
  A rolling restart is a series of such transfers.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, every: 4s, until: 45s, fault: move_leader, select: role=leader & shard=1}
slo: {rto_p99: 400ms}
