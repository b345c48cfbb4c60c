version: 1
name: areas-lose-regions
proves: >-
  Three areas survive the loss of one region in each at the same time.
  Their players go on, even though those regions held all voters of the registry.
target:
  areas:
    eu: [eu-west, eu-central, eu-north]
    us: [us-east, us-central, us-north]
    ap: [ap-south, ap-central, ap-east]
  shards: 9
  network: continents
load: {players: 27, think: 400ms}
hypothesis: {acked_per_second: 20, p99: 1500ms}
method:
  - {at: 10s, fault: kill, select: region=eu-west, for: 20s}
  - {at: 10s, fault: kill, select: region=us-east, for: 20s}
  - {at: 10s, fault: kill, select: region=ap-south, for: 20s}
slo: {rto_p99: 3s}
blast_radius: {regions: 3}
