version: 1
name: silent-region-many-clients
proves: >-
  Hundreds of players who each have their own client keep playing when a region goes silent.
  They wait only briefly, and their clients do not flood the other regions with handshakes.
target: {nodes: [1, 1, 1], shards: 12}
load: {players: 500, think: 3s, own_clients: true, arrivals_per_second: 50}
hypothesis: {acked_per_second: 10, p99: 500ms}
method:
  - {at: 12s, fault: black_hole, select: region=eu-west, for: 25s}
slo: {rto_p99: 700ms, handshakes_per_player: 1}
blast_radius: {nodes: 1, regions: 1}
