version: 1
name: freeze-distant-leader
proves: >-
  Timeouts alone replace an unresponsive leader, even if regions are 100 ms apart.
  The old leader serves no stale response when it resumes.
target: {nodes: [2, 2, 1], rtt: {eu-west/us-east: 80ms, eu-west/ap-south: 100ms, us-east/ap-south: 100ms}}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, every: 12s, until: 53s, fault: pause, select: role=leader & shard=1, for: 5s}
slo: {rto_p99: 2s}
