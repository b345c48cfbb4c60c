package peers

import (
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/config"
)

func TestRoundTrips_Summarize(t *testing.T) {
	const ms = time.Millisecond
	many := func(n int, d time.Duration) []time.Duration { return slices.Repeat([]time.Duration{d}, n) }
	for name, tc := range map[string]struct {
		samples       []time.Duration
		typical, peak time.Duration
	}{
		"only the handshake": {many(1, 90*ms), 0, 0},
		"a busy start":       {[]time.Duration{90 * ms, 2 * ms, 60 * ms}, 2 * ms, 2 * ms},
		"after a busy start": {append(many(5, 90*ms), many(15, 2*ms)...), 2 * ms, 2 * ms},
		"an old spike":       {slices.Concat(many(20, 5*ms), many(20, 120*ms), many(rttSamples, 5*ms)), 5 * ms, 5 * ms},
		"a load spike":       {append(many(20, 5*ms), 120*ms), 5 * ms, 120 * ms},
		"a frozen machine":   {append(many(20, 5*ms), 3*time.Second), 5 * ms, 205 * ms},
		"a longer route":     {append(many(290, 5*ms), many(10, 380*ms)...), 380 * ms, 380 * ms},
	} {
		var samples []time.Duration
		for _, rtt := range tc.samples {
			samples = withSample(samples, rtt)
		}
		if typical, peak := summarize(samples); typical != tc.typical || peak != tc.peak {
			t.Errorf("%s: got %s and %s, want %s and %s", name, typical, peak, tc.typical, tc.peak)
		}
	}
}

func TestRoundTrips_AtStart(t *testing.T) {
	delays := []config.Delay{{Node: "near", OneWayMS: 10}, {Node: "far", OneWayMS: 150}}
	if got := startingRoundTrip(func(string) ([]byte, bool) { return nil, false }, delays); got != 300*time.Millisecond {
		t.Errorf("the first start assumes %s, want the emulated 300ms", got)
	}
	stored := func(key string) ([]byte, bool) { return binary.BigEndian.AppendUint64(nil, 80e6), key == "round-trip" }
	if got := startingRoundTrip(stored, delays); got != 80*time.Millisecond {
		t.Errorf("a later start assumes %s, want the stored 80ms", got)
	}
}

func TestTiming_LostVoterDoesNotShortenTheLease(t *testing.T) {
	const needed = 900 * time.Millisecond
	reports := map[string]timingReport{
		"ap": {HeartbeatUS: map[uint32]int64{1: needed.Microseconds()}, at: time.Now()},
		"sa": {HeartbeatUS: map[uint32]int64{1: 300_000}, at: time.Now().Add(-2 * exchangeEvery)},
	}
	got := timingOf(1, needed, []consensus.Place{{Node: "eu"}, {Node: "us"}, {Node: "ap"}, {Node: "sa"}}, "us", reports)
	if want := (consensus.Timing{Needed: needed, Shortest: needed, Longest: needed}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
