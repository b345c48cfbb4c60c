version: 1
name: freeze-leader
proves: >-
  A leader that is suspended for longer than its lease serves no stale response when it resumes.
  The other nodes take over through timeouts alone.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, every: 12s, until: 53s, fault: pause, select: role=leader & shard=1, for: 4s}
slo: {rto_p99: 1s}
