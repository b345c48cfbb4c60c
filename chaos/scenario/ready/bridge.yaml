version: 1
name: bridge
proves: >-
  Two regions that are cut off from each other but both reach a third never both lead a shard.
  The third region preserves the quorum.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, every: 20s, until: 45s, fault: cut, select: region=eu-west, peer: region=us-east, for: 8s}
slo: {rto_p99: 2s}
