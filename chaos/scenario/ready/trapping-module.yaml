version: 1
name: trapping-module
proves: >-
  A module that traps on a big win causes a recorded incident and is disabled.
  Its players are not charged for the round, and other games are unaffected.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, fault: module_trap, for: 10s}
slo: {rto_p99: 1s}
