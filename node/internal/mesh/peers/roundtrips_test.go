package peers

import (
	"testing"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/config"
)

// A node that comes back has the lease that the worst hour of the last day needs, and
// forgets that hour later.
func TestRoundTrips_WorstOfADay(t *testing.T) {
	const ms = time.Millisecond
	start := time.Date(2026, 7, 1, 8, 0, 0, 0, time.UTC)
	var trips roundTrips
	for _, s := range []struct {
		after      time.Duration
		trip, want time.Duration
	}{
		{0, 5 * ms, 5 * ms},
		{time.Hour, 120 * ms, 120 * ms},
		{2 * time.Hour, 5 * ms, 120 * ms},
		{25 * time.Hour, 5 * ms, 120 * ms},
		{50 * time.Hour, 5 * ms, 5 * ms},
		// A frozen machine counts up to a bound, a far one for what it is.
		{51 * time.Hour, 3 * time.Second, 3 * time.Second},
		{52 * time.Hour, 5 * ms, longestStall},
		{53 * time.Hour, 380 * ms, 380 * ms},
		// Off for a week.
		{300 * time.Hour, 5 * ms, 5 * ms},
	} {
		trips = trips.observe(s.trip, start.Add(s.after))
		stored := trips.marks()
		trips = readRoundTrips(func(key string) ([]byte, bool) { b, ok := stored[key]; return b, ok })
		if got := trips.lease(); got != s.want || trips.last != s.trip {
			t.Errorf("after %s at %s: a lease for %s, want one for %s; last %s", s.after, s.trip, got, s.want, trips.last)
		}
	}
}

// What an older build stored is a last round trip without a day.
func TestRoundTrips_OfAnOlderBuild(t *testing.T) {
	old := roundTrips{last: 80 * time.Millisecond}.marks()[roundTripMark]
	trips := readRoundTrips(func(key string) ([]byte, bool) { return old, key == roundTripMark })
	if consensus.FitLease(trips.lease()) != 160*time.Millisecond {
		t.Errorf("a lease for %s, want one for 80ms", trips.lease())
	}
}

// `dev --rtt` with regions 300 ms apart has a lease that fits from its first start on.
func TestRoundTrips_Emulated(t *testing.T) {
	const trip = 300 * time.Millisecond
	delays := []config.Delay{{Node: "near", OneWayMS: 10}, {Node: "far", OneWayMS: 150}}
	first := roundTrips{}.orEmulated(delays)
	if timers := (consensus.Timers{}).Fit(first.last, first.lease(), true); !consensus.FitsLease(timers.Lease, trip) {
		t.Errorf("a lease of %s for a round trip of %s", timers.Lease, trip)
	}
	if later := (roundTrips{last: 2 * trip}).orEmulated(delays); later.last != 2*trip {
		t.Errorf("the round trip is %s, although %s was measured", later.last, 2*trip)
	}
}
