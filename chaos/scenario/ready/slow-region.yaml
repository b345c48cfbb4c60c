version: 1
name: slow-region
proves: >-
  A region whose round trips grow by 400 ms slows only its own players.
  The other regions keep their quorum.
target: {nodes: [1, 1, 1], shards: 12, network: continents}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1500ms}
method:
  - {at: 5s, fault: delay, with: {by: 200ms, jitter: 20ms}, select: region=ap-south, for: 25s}
slo: {rto_p99: 7s}
