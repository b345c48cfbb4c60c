version: 1
name: join-token-twice
proves: >-
  A join token admits one host, and a second host with the same token is rejected.
  The first host replaces the lost voter under load.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
blast_radius: {nodes: 1, await_return: true}
method:
  - {at: 6s, fault: join_twice, select: role=follower & shard=1 & count=1, for: 8s}
slo: {rto_p99: 1s}
