version: 1
name: grow-and-shrink
proves: >-
  A loaded cluster grows from three voters to six, loses a region while its shards move, and shrinks back.
  The moves resume by themselves, and nothing is lost or settled twice.
target: {nodes: [1, 1, 1], shards: 6}
load: {players: 24, think: 200ms}
hypothesis: {acked_per_second: 20, p99: 1s}
blast_radius: {regions: 1, await_return: true}
method:
  - {at: 3s, fault: grow, with: {pause: 2s}}
  - {at: 4s, fault: kill, select: region=eu-west, during_moves: true, for: 8s}
  - {at: 13s, fault: shrink}
slo: {rto_p99: 3500ms}
