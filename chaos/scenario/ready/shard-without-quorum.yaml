version: 1
name: shard-without-quorum
proves: >-
  If one of two shards loses its quorum, its players wait for the voters to return and lose nothing.
  Latency on the other shard at most doubles.
target: {nodes: [2, 2, 2], shards: 2, spread: true}
load: {players: 12, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 6s, fault: kill, select: node=eu-west-1, for: 10s}
  - {at: 6s, fault: kill, select: node=us-east-1, for: 10s}
# One shard's players wait through the 10 s without a quorum, the restart and an election.
slo: {rto_p99: 14s, others_p99: 2}
blast_radius: {nodes: 2, allow_quorum_loss: true}
