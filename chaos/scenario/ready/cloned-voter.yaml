version: 1
name: cloned-voter
proves: >-
  A copy of a running voter exits, however often it is started. The original keeps serving, and can still restart afterwards.
target: {nodes: [1, 1, 1], shards: 3}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 8s, fault: clone, with: {age: 3s}, select: region=eu-west, for: 8s}
  - {at: 24s, fault: stop, select: region=eu-west, for: 2s}
slo: {rto_p99: 1s}
