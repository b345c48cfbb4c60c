package peers

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/edgereel/edgereel/node/config"
)

// roundTripMark is the metadata key of the latest round-trip time that a quorum needed, as 8
// bytes of nanoseconds. The node derives its Raft timeouts from it when it next starts.
const roundTripMark = "round-trip"

const (
	// rttSamples is the number of round-trip samples kept per voter, and covers five
	// minutes. With a shorter window, timeouts would shrink between load spikes, and
	// the next spike would cause an election.
	rttSamples = 300
	// The first settledRTTSamples samples reflect the handshake and a busy start, so only the
	// shortest of them counts, from minRTTSamples on.
	minRTTSamples     = 2
	settledRTTSamples = 10
	// longestStall limits how far a peak counts beyond the typical round trip. Without the limit,
	// a machine that froze once would slow down every failover for minutes.
	longestStall = 200 * time.Millisecond
)

// withSample adds a measurement to a voter's samples.
func withSample(samples []time.Duration, rtt time.Duration) []time.Duration {
	samples = append(samples, rtt)
	if len(samples) <= settledRTTSamples {
		return slices.Repeat([]time.Duration{slices.Min(samples)}, len(samples))
	}
	return samples[max(len(samples)-rttSamples, 0):]
}

// summarize returns the median and the p99 of a voter's samples, or zeros if there are too few.
func summarize(samples []time.Duration) (typical, peak time.Duration) {
	if len(samples) < minRTTSamples {
		return 0, 0
	}
	sorted := slices.Sorted(slices.Values(samples))
	// A longer route counts at once, before it has become the median.
	typical = max(sorted[len(sorted)/2], slices.Min(samples[max(len(samples)-settledRTTSamples, 0):]))
	return typical, min(sorted[len(sorted)*99/100], typical+longestStall)
}

// startingRoundTrip returns the stored round-trip time, or else the longest emulated one.
func startingRoundTrip(mark func(key string) ([]byte, bool), emulated []config.Delay) (trip time.Duration) {
	if b, ok := mark(roundTripMark); ok && len(b) == 8 {
		return time.Duration(binary.BigEndian.Uint64(b))
	}
	for _, d := range emulated {
		trip = max(trip, 2*d.OneWay())
	}
	return trip
}
