version: 1
name: torn-write
proves: >-
  A torn write is truncated at the next start, which is safe because it was never acknowledged.
  Earlier data is untouched.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, every: 15s, until: 50s, fault: torn_write, select: role=leader & shard=1, for: 5s}
slo: {rto_p99: 3s}
