version: 1
name: region-loss-during-upgrade
proves: >-
  The cluster survives the loss of a region while another region is being upgraded.
  Three of five voters remain, and the upgrade completes normally.
target: {nodes: [2, 2, 1], shards: 12, network: continents}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1500ms}
method:
  - {at: 5s, fault: upgrade, select: region=ap-south, for: 6s}
  - {at: 20s, fault: kill, select: region=eu-west, for: 12s}
slo: {rto_p99: 7s}
blast_radius: {nodes: 2, regions: 1}
