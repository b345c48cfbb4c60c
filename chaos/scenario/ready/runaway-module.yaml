version: 1
name: runaway-module
proves: >-
  A module that loops forever runs out of fuel at the same instruction on every node.
  It does not delay other players' rounds.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, fault: module_runaway, for: 10s}
slo: {rto_p99: 1s}
