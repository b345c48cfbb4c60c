version: 1
name: hung-disk
proves: >-
  A leader whose disk hangs gives up leadership. The other nodes resume within seconds.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, every: 20s, until: 25s, fault: disk_hang, select: role=leader & shard=1, for: 8s}
slo: {rto_p99: 4s}
