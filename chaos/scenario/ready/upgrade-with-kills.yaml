version: 1
name: upgrade-with-kills
proves: >-
  During a rolling upgrade, the busiest leader is killed between steps, whichever build it runs.
  The mixed cluster loses, duplicates and rejects nothing, and finally activates the ledger version that all nodes support.
target: {nodes: [1, 1, 1], shards: 3}
load: {players: 12, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, fault: upgrade, select: region=us-east, for: 1s}
  - {at: 9s, every: 4s, until: 13s, fault: kill, select: role=busiest, for: 1s}
  - {at: 17s, fault: upgrade, select: region=ap-south, for: 1s}
  - {at: 21s, every: 4s, until: 25s, fault: kill, select: role=busiest, for: 1s}
  - {at: 29s, fault: upgrade, select: region=eu-west, for: 1s}
  - {at: 33s, every: 4s, until: 37s, fault: kill, select: role=busiest, for: 1s}
slo: {leaderless: 2s, rto_p99: 2s}
blast_radius: {await_return: true}
