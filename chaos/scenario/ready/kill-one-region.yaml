version: 1
name: kill-one-region
proves: >-
  The cluster survives the loss of a region that holds two of five voters.
  The other regions serve its players, and no money is lost.
target: {nodes: [2, 2, 1], shards: 12, network: continents}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1500ms}
method:
  - {at: 8s, every: 30s, until: 68s, fault: kill, select: region=eu-west, for: 12s}
slo: {rto_p99: 7s}
blast_radius: {nodes: 2, regions: 1}
