version: 1
name: replaced-node-returns
proves: >-
  A node that returns after another host replaced it is rejected and does not disturb the cluster.
  The new host then becomes a voter under load.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
blast_radius: {nodes: 1, await_return: true}
method:
  - {at: 6s, fault: replaced_node, select: role=leader & shard=1, for: 8s}
slo: {rto_p99: 1s}
