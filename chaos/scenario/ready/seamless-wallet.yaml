version: 1
name: seamless-wallet
proves: >-
  Every debit at the casino ends in one round or one refund, and every win is delivered.
  That holds while leaders and regions are killed and the casino's wallet drops, delays, repeats and garbles calls.
target: {nodes: [2, 2, 1], shards: 3, rtt: {eu-west/us-east: 20ms, eu-west/ap-south: 30ms, us-east/ap-south: 30ms}}
load: {players: 24, think: 40ms, seamless: true}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 2s, fault: unreliable_wallet, with: {percent: 10}, for: 62s}
  - {at: 5s, fault: kill, select: role=leader & shard=1, for: 4s}
  - {at: 15s, fault: kill, select: region=eu-west, for: 8s}
  - {at: 31s, fault: pause_kill, select: role=busiest, for: 4s}
  - {at: 41s, fault: kill, select: region=us-east, for: 8s}
  - {at: 57s, fault: kill, select: role=leader & shard=3, for: 4s}
# A player who meets several of the wallet's faults in a row waits 2 s for each.
slo: {rto_p99: 20s}
blast_radius: {nodes: 2, regions: 1}
