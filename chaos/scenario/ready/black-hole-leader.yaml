version: 1
name: black-hole-leader
proves: >-
  A completely isolated leader acknowledges nothing that is later lost.
  It rejoins as a follower when the network returns.
target: {nodes: [1, 1, 1], rtt: {eu-west/us-east: 100ms}}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, every: 15s, until: 50s, fault: black_hole, select: role=leader & shard=1, for: 6s}
slo: {rto_p99: 2s}
