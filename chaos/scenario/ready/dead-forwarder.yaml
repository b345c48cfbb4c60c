version: 1
name: dead-forwarder
proves: >-
  A leader whose load balancer refuses or drops all packets transfers its shards.
  Every player plays again long before the load balancer returns.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, fault: dead_forwarder, with: {mode: refuse}, select: role=leader & shard=1, for: 15s}
  - {at: 30s, fault: dead_forwarder, with: {mode: drop}, select: role=leader & shard=1, for: 15s}
slo: {rto_p99: 6s, rto_max: 8s, leaderless: 8s}
