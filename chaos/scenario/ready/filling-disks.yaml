version: 1
name: filling-disks
proves: >-
  As one, two and then all three disks fill up, the affected nodes transfer their shards and keep running.
  If all disks are full, new work is rejected until one has space again.
target: {nodes: [1, 1, 1], shards: 3}
load: {players: 12, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, fault: disk_short, with: {left_mb: 100}, select: region=eu-west, for: 48s}
  - {at: 16s, fault: disk_short, with: {left_mb: 100}, select: region=us-east, for: 19s}
  - {at: 27s, fault: disk_short, with: {left_mb: 100}, select: region=ap-south, for: 22s}
# All three disks are full for 8 s, and no round can start until one has space.
slo: {rto_p99: 14s}
