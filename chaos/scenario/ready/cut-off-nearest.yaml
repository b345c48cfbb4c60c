version: 1
name: cut-off-nearest
proves: >-
  Players switch nodes within one spin when their nearest node is partitioned from its peers.
  Their latency at most doubles during the partition.
target: {nodes: [1, 1, 1], shards: 3, rtt: {eu-west/us-east: 20ms, eu-west/ap-south: 20ms, us-east/ap-south: 20ms}}
load: {players: 12, think: 40ms, region: eu-west}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 6s, fault: cut, select: region=eu-west, for: 20s}
slo: {rto_p99: 2s, others_p99: 2}
