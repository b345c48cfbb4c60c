version: 1
name: kill-beside-return
proves: >-
  The shards stay available if a node is lost while a restarted node is still catching up under load.
  The restarted node counts toward the quorum as usual.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 2ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 10s, fault: kill, select: region=us-east, for: 6s}
  - {at: 18s, fault: kill, select: region=eu-west, for: 6s}
  - {at: 26s, fault: kill, select: region=ap-south, for: 6s}
  - {at: 34s, fault: kill, select: region=us-east, for: 6s}
slo: {rto_p99: 1s}
