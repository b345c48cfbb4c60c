version: 1
name: dead-link
proves: >-
  While the link between two regions is dead for two minutes, every voter launches games and pays jackpot winners.
  Nobody waits for longer than the handover to the third region takes.
target: {nodes: [1, 1, 1], shards: 3, network: continents}
load: {players: 12, think: 150ms, jackpots: true, launches: true}
hypothesis: {acked_per_second: 5, p99: 3s}
method:
  - {at: 25s, fault: cut, select: region=eu-west, peer: region=ap-south, for: 2m}
length: 2m50s
slo: {rto_p99: 12s, rto_max: 12s}
