version: 1
name: blocked-udp
proves: >-
  Players fall back to TCP when a firewall starts dropping their UDP packets.
  Their latency at most doubles.
# Without a round trip, the ratio would only compare the CPU time of HTTP/2 with that of a play stream.
target: {nodes: [1, 1, 1], shards: 3, rtt: {eu-west/us-east: 20ms, eu-west/ap-south: 20ms, us-east/ap-south: 20ms}}
load: {players: 12, think: 40ms}
hypothesis: {acked_per_second: 20, p99: 1s}
method:
  - {at: 6s, fault: block_udp, for: 20s}
slo: {rto_p99: 2s, others_p99: 2}
blast_radius: {nodes: 3, regions: 3, allow_quorum_loss: true}
