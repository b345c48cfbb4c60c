package peers

import (
	"encoding/binary"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/config"
)

// Marks of the farthest round trips measured, for the next start's timers.
const (
	// roundTripMark is the last one: 8 bytes of nanoseconds.
	roundTripMark = "round-trip"
	// worstTripMark is the worst of a day: the day's start in Unix nanoseconds, the
	// worst since then and the worst of the day before, 8 bytes each.
	worstTripMark = "round-trip-worst"
)

const (
	day = 24 * time.Hour
	// longestStall bounds what a bad moment does to a lease: beyond it a round trip
	// counts only while it lasts, or one frozen machine would make every later
	// failover slow for a day.
	longestStall = 250 * time.Millisecond
)

// roundTrips is what a node remembers of the way to the farthest voter it needs. A
// machine that is busy for an hour a day needs that hour's lease all day long.
type roundTrips struct {
	last time.Duration
	// worst is that of the present day, before that of the day before.
	since         time.Time
	worst, before time.Duration
}

// lease is the round trip that a lease has to fit.
func (r roundTrips) lease() time.Duration {
	return max(r.last, min(max(r.worst, r.before), longestStall))
}

// orEmulated takes the delays of an emulated network for the round trip where none was
// measured yet. The first lease then fits them, with no restart.
func (r roundTrips) orEmulated(delays []config.Delay) roundTrips {
	if r.last == 0 {
		for _, d := range delays {
			r.last = max(r.last, 2*d.OneWay())
		}
	}
	return r
}

// observe takes a measurement in.
func (r roundTrips) observe(trip time.Duration, now time.Time) roundTrips {
	r.last = trip
	switch age := now.Sub(r.since); {
	case age >= 2*day || age < 0:
		r.since, r.worst, r.before = now, trip, 0
	case age >= day:
		r.since, r.worst, r.before = now, trip, r.worst
	default:
		r.worst = max(r.worst, trip)
	}
	return r
}

// sameTimers says whether a next start would do the same with both.
func (r roundTrips) sameTimers(o roundTrips) bool {
	return r.since.Equal(o.since) && consensus.FitLease(r.last) == consensus.FitLease(o.last) &&
		consensus.FitLease(r.lease()) == consensus.FitLease(o.lease())
}

// marks are what is stored.
func (r roundTrips) marks() map[string][]byte {
	worst := binary.BigEndian.AppendUint64(nil, uint64(r.since.UnixNano()))
	worst = binary.BigEndian.AppendUint64(worst, uint64(r.worst))
	return map[string][]byte{
		roundTripMark: binary.BigEndian.AppendUint64(nil, uint64(r.last)),
		worstTripMark: binary.BigEndian.AppendUint64(worst, uint64(r.before)),
	}
}

// readRoundTrips reads them; what is missing or unknown is 0.
func readRoundTrips(mark func(key string) ([]byte, bool)) (r roundTrips) {
	if b, ok := mark(roundTripMark); ok && len(b) == 8 {
		r.last = time.Duration(binary.BigEndian.Uint64(b))
	}
	if b, ok := mark(worstTripMark); ok && len(b) == 24 {
		r.since = time.Unix(0, int64(binary.BigEndian.Uint64(b)))
		r.worst, r.before = time.Duration(binary.BigEndian.Uint64(b[8:])), time.Duration(binary.BigEndian.Uint64(b[16:]))
	}
	return r
}
