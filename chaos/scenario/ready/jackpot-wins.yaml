version: 1
name: jackpot-wins
proves: >-
  No jackpot contribution is lost and no pot is paid twice, for a transfer and a seamless brand.
  That holds when a shard's leader, the registry's leader or a region dies at any step of simultaneous wins.
target: {nodes: [2, 2, 1], shards: 3, rtt: {eu-west/us-east: 20ms, eu-west/ap-south: 30ms, us-east/ap-south: 30ms}}
load: {players: 6, think: 150ms, seamless: true, jackpots: true}
hypothesis: {acked_per_second: 5, p99: 3s}
method:
  - {at: 2s, at_win: polled, fault: kill, select: role=leader & shard=1, for: 2s}
  - {at: 6s, at_win: polled, fault: kill, select: role=registry, for: 2s}
  - {at: 10s, at_win: polled, fault: kill, select: region=eu-west, for: 2s}
  - {at: 14s, at_win: drawn, fault: kill, select: role=leader & shard=2, for: 2s}
  - {at: 18s, at_win: drawn, fault: kill, select: role=registry, for: 2s}
  - {at: 22s, at_win: drawn, fault: kill, select: region=us-east, for: 2s}
  - {at: 26s, at_win: claimed, fault: kill, select: role=leader & shard=3, for: 2s}
  - {at: 30s, at_win: claimed, fault: kill, select: role=registry, for: 2s}
  - {at: 34s, at_win: claimed, fault: kill, select: region=eu-west, for: 2s}
  - {at: 38s, at_win: awarding, fault: kill, select: role=leader & shard=1, for: 2s}
  - {at: 42s, at_win: awarding, fault: kill, select: role=registry, for: 2s}
  - {at: 46s, at_win: awarding, fault: kill, select: region=us-east, for: 2s}
  - {at: 50s, at_win: recorded, fault: kill, select: role=leader & shard=2, for: 2s}
  - {at: 54s, at_win: recorded, fault: kill, select: role=registry, for: 2s}
  - {at: 58s, at_win: recorded, fault: kill, select: region=eu-west, for: 2s}
  - {at: 62s, at_win: awarded, fault: kill, select: role=leader & shard=3, for: 2s}
  - {at: 66s, at_win: awarded, fault: kill, select: role=registry, for: 2s}
  - {at: 70s, at_win: awarded, fault: kill, select: region=us-east, for: 2s}
  - {at: 74s, at_win: paid, fault: kill, select: role=leader & shard=1, for: 2s}
  - {at: 78s, at_win: paid, fault: kill, select: role=registry, for: 2s}
  - {at: 82s, at_win: paid, fault: kill, select: region=eu-west, for: 2s}
# A winner also waits while the runner holds their win, until every shard has one.
slo: {rto_p99: 10s}
blast_radius: {nodes: 2, regions: 1, await_return: true}
