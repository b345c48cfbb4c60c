version: 1
name: region-loss-during-upgrade
proves: >-
  The cluster survives the loss of a region while another region is being upgraded.
  Three of five voters remain, and the upgrade completes normally.
target: {nodes: [2, 2, 1], shards: 12, rtt: {eu-west/us-east: 80ms, eu-west/ap-south: 100ms, us-east/ap-south: 100ms}}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, fault: upgrade, select: region=ap-south, for: 6s}
  - {at: 20s, fault: kill, select: region=eu-west, for: 12s}
slo: {rto_p99: 3500ms}
blast_radius: {nodes: 2, regions: 1}
