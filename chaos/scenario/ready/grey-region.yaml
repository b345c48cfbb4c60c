version: 1
name: grey-region
proves: >-
  A distant region that loses a quarter of its packets does not stop the others.
  It catches up when its links are back to normal.
target: {nodes: [1, 1, 1], shards: 12, network: continents}
load: {players: 36, think: 100ms}
hypothesis: {acked_per_second: 10}
method:
  - {at: 5s, fault: loss, with: {percent: 25}, select: region=ap-south, for: 60s}
length: 85s
# The region's own shards are slow for as long as it keeps leading them.
slo: {rto_p99: 15s}
