version: 1
name: flipped-byte
proves: >-
  A node never serves data from a corrupt byte: it refuses to start or does not read that byte.
  The replicas' hash chains stay equal.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, fault: flip_byte, with: {file: log}, select: role=follower & shard=1 & count=1, for: 6s}
  - {at: 17s, fault: flip_byte, with: {file: node.db}, select: role=follower & shard=1 & count=1, for: 6s}
  - {at: 29s, fault: flip_byte, with: {file: journal}, select: role=follower & shard=1 & count=1, for: 6s}
slo: {rto_p99: 2s}
