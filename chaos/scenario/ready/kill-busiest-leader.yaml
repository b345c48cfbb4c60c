version: 1
name: kill-busiest-leader
proves: >-
  Repeatedly killing the busiest leader delays players only briefly, even if it stalled first, and its return does not delay them.
  No shard is leaderless for two seconds, every node rejoins with its own disk, and no operation is lost or duplicated.
target: {nodes: [1, 1, 1], shards: 3}
load: {players: 12, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 4s, every: 6s, until: 58s, fault: kill, select: role=busiest, for: 1500ms}
  - {at: 7s, every: 6s, until: 61s, fault: pause_kill, select: role=busiest, for: 1500ms}
slo: {leaderless: 2s, rto_p99: 2s}
blast_radius: {await_return: true}
