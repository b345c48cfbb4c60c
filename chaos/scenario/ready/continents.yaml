version: 1
name: continents
proves: >-
  Three continents with five times the usual packet loss survive the loss of the middle region.
  The region returns and catches up, so that play also survives the loss of the next one.
target: {nodes: [1, 1, 1], shards: 12, network: continents, loss_percent: 0.5}
load: {players: 48, think: 200ms}
hypothesis: {acked_per_second: 40, p99: 1500ms}
method:
  - {at: 10s, fault: kill, select: region=eu-west, for: 30s}
  - {at: 60s, fault: kill, select: region=us-east, for: 15s}
slo: {rto_p99: 7s}
