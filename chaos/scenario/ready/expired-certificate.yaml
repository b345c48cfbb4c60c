version: 1
name: expired-certificate
proves: >-
  Peers reject a node whose certificate has expired, even on existing connections.
  The others keep serving, and the node rejoins with a new certificate.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, fault: certificate_expiry, with: {left: 6s}, select: role=follower & shard=1 & count=1, for: 14s}
  - {at: 30s, fault: certificate_expiry, with: {left: 6s}, select: role=leader & shard=1, for: 14s}
slo: {rto_p99: 3s}
