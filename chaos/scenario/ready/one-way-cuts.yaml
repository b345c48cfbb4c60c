version: 1
name: one-way-cuts
proves: >-
  A node that can only send or only receive neither stalls a shard nor causes split brain.
  It does not count toward the quorum until both directions work.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, every: 20s, until: 45s, fault: mute, select: role=leader & shard=1, for: 5s}
  - {at: 15s, every: 20s, until: 55s, fault: deaf, select: role=leader & shard=1, for: 5s}
slo: {rto_p99: 2s}
