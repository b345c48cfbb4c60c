version: 1
name: narrow-link
proves: >-
  A region behind a 2 Mbit/s link is still served.
  Queueing on that link does not delay other regions.
target: {nodes: [1, 1, 1]}
load: {players: 24, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 5s, fault: narrow, with: {kbit: 2000}, select: region=ap-south, for: 20s}
slo: {rto_p99: 2s}
