version: 1
name: silent-collector
proves: >-
  An unresponsive trace collector delays no round.
  Nodes drop traces instead of blocking requests.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, fault: collector_down, for: 20s}
slo: {rto_p99: 1s}
