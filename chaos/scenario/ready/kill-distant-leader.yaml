version: 1
name: kill-distant-leader
proves: >-
  Killing the leader causes only a short outage, even if regions are 100 ms apart.
  All players resume within two seconds, without manual intervention.
target: {nodes: [2, 2, 1], rtt: {eu-west/us-east: 80ms, eu-west/ap-south: 100ms, us-east/ap-south: 100ms}}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, every: 12s, until: 53s, fault: kill, select: role=leader & shard=1, for: 5s}
slo: {rto_p99: 2s}
