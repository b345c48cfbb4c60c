version: 1
name: key-service-down
proves: >-
  A rolling upgrade succeeds while the key service is down.
  Each node starts with its second key provider, and play continues.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, fault: key_service_down, select: region=us-east, for: 3s}
  - {at: 14s, fault: key_service_down, select: region=ap-south, for: 3s}
  - {at: 23s, fault: key_service_down, select: region=eu-west, for: 3s}
slo: {rto_p99: 1s}
