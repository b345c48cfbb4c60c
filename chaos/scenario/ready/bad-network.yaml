version: 1
name: bad-network
proves: >-
  Lost, duplicated, delayed and reordered packets change no result.
  A spin settles once, however often it is sent.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, fault: loss, with: {percent: 10}, for: 10s}
  - {at: 17s, fault: duplicate, with: {percent: 30}, for: 10s}
  - {at: 29s, fault: reorder, with: {percent: 20}, for: 10s}
  - {at: 41s, fault: delay, with: {by: 60ms, jitter: 40ms}, for: 10s}
slo: {rto_p99: 3s}
blast_radius: {nodes: 3, regions: 3, allow_quorum_loss: true}
