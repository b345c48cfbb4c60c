version: 1
name: areas-restore
proves: >-
  One area loses two disks and is recovered, and another loses all three and is restored from the backup.
  No call fails in the other areas meanwhile, and only the lost area's last seconds can be missing.
target:
  areas:
    eu: [eu-west, eu-central, eu-north]
    us: [us-east, us-central, us-north]
    ap: [ap-south, ap-central, ap-east]
  shards: 9
  network: continents
# The game has one step per round, so that a restore freezes none.
load: {players: 9, think: 400ms, game: harbor-lines, seamless: true, jackpots: true}
hypothesis: {acked_per_second: 10, p99: 3s}
method:
  - {at: 10s, fault: lose_area, select: area=us, with: {disks: 2}, for: 10s}
  - {at: 40s, fault: lose_area, select: area=ap, with: {disks: 3}, for: 10s}
length: 70s
# The recovery time is that of the lost area's players.
slo: {rto_p99: 2m, others_never_fail: true}
blast_radius: {regions: 3, allow_quorum_loss: true, await_return: true}
