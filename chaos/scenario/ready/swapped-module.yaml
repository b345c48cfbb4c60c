version: 1
name: swapped-module
proves: >-
  A round that is open during a release finishes on the build that it started on.
  All outcomes of both builds replay identically.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms, game: ember-vault}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 2m, fault: module_swap, with: {check: 2m}}
slo: {rto_p99: 1s}
