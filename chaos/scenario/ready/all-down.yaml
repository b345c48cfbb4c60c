version: 1
name: all-down
proves: >-
  The cluster resumes by itself after all nodes die at once and restart one by one.
  Nothing is acknowledged without a quorum.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 6s, every: 25s, until: 31s, fault: kill, for: 4s}
# Players wait through the 4 s without nodes, the restart and an election.
slo: {rto_p99: 12s}
blast_radius: {nodes: 3, allow_quorum_loss: true}
expect: refused-then-resumes
