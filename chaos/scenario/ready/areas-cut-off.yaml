version: 1
name: areas-cut-off
proves: >-
  Three areas keep playing while every link between them is cut.
  No player notices the cut or its end.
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
  - {at: 10s, fault: cut, select: area=eu, peer: area=us, for: 40s}
  - {at: 10s, fault: cut, select: area=eu, peer: area=ap, for: 40s}
  - {at: 10s, fault: cut, select: area=us, peer: area=ap, for: 40s}
slo: {rto_p99: 1s, rto_max: 1s}
blast_radius: {regions: 9}
