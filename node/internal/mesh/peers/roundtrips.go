package peers

import (
	"encoding/binary"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/config"
)

// Metadata keys under which the node stores measured round-trip times. It derives its
// Raft timeouts from them when it next starts.
const (
	// roundTripMark stores the latest measurement as 8 bytes of nanoseconds.
	roundTripMark = "round-trip"
	// worstTripMark stores three 8-byte values: the start of the current day in Unix
	// nanoseconds, that day's highest measurement, and the previous day's.
	worstTripMark = "round-trip-worst"
)

const (
	day = 24 * time.Hour
	// longestStall caps the past round-trip peaks from which the Raft leader lease is
	// computed. Without the cap, a machine that froze once would lengthen the lease,
	// and so slow down every failover, for a day.
	longestStall = 250 * time.Millisecond
)

// roundTrips is the history of round-trip times to the farthest voter needed for a
// quorum. The Raft leader lease is computed from it at startup and cannot change
// later. The history includes daily peaks so that the lease is long enough for the
// busiest hour.
type roundTrips struct {
	last time.Duration
	// The current 24-hour window and its predecessor:
	//   - since: the start of the current window
	//   - worst: the longest round trip in the current window
	//   - before: the longest round trip in the previous window
	since         time.Time
	worst, before time.Duration
}

// lease returns the round-trip time that the leader lease must allow for.
func (r roundTrips) lease() time.Duration {
	return max(r.last, min(max(r.worst, r.before), longestStall))
}

// orEmulated returns the history unchanged if it has a measurement. Otherwise it fills
// in the longest round trip of the emulated network, so that the Raft leader lease is
// long enough on the node's first start.
func (r roundTrips) orEmulated(delays []config.Delay) roundTrips {
	if r.last == 0 {
		for _, d := range delays {
			r.last = max(r.last, 2*d.OneWay())
		}
	}
	return r
}

// observe returns the history with a measurement added.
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

// sameTimers reports whether two histories are in the same 24-hour window and result
// in equal Raft timeouts.
func (r roundTrips) sameTimers(o roundTrips) bool {
	return r.since.Equal(o.since) && consensus.FitLease(r.last) == consensus.FitLease(o.last) &&
		consensus.FitLease(r.lease()) == consensus.FitLease(o.lease())
}

// marks encodes the history as store metadata.
func (r roundTrips) marks() map[string][]byte {
	worst := binary.BigEndian.AppendUint64(nil, uint64(r.since.UnixNano()))
	worst = binary.BigEndian.AppendUint64(worst, uint64(r.worst))
	return map[string][]byte{
		roundTripMark: binary.BigEndian.AppendUint64(nil, uint64(r.last)),
		worstTripMark: binary.BigEndian.AppendUint64(worst, uint64(r.before)),
	}
}

// readRoundTrips decodes the stored history. Missing or malformed values are zero.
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
