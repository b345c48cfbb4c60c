version: 1
name: rolling-upgrade
proves: >-
  Every node is upgraded in turn, the leader last, and then the new leader is killed.
  No operation is lost while the ledger activates the version that all nodes support.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, fault: upgrade, select: region=us-east, for: 2s}
  - {at: 13s, fault: upgrade, select: region=ap-south, for: 2s}
  - {at: 21s, fault: upgrade, select: region=eu-west, for: 2s}
  - {at: 33s, fault: kill, select: role=leader & shard=1, for: 4s}
slo: {rto_p99: 1s}
