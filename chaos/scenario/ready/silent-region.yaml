version: 1
name: silent-region
proves: >-
  The cluster fails over from a region that goes silent without rejecting any packets.
  The region acknowledges nothing while it is isolated, and rejoins by itself.
target: {nodes: [2, 2, 1], shards: 12, network: continents}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1500ms}
method:
  - {at: 8s, every: 30s, until: 68s, fault: black_hole, select: region=eu-west, for: 12s}
slo: {rto_p99: 7s}
blast_radius: {nodes: 2, regions: 1}
