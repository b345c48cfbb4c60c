package storage

import "time"

// Lag returns the age of the oldest pending write, or 0 if there is none, and the p99
// latency of recent writes. A watchdog compares the two: a hung disk raises oldest
// immediately, while p99 changes only as writes complete. With a segment log, p99
// covers only that log.
func (s *Store) Lag() (oldest, p99 time.Duration) {
	oldest, p99 = s.lag.Lag()
	if s.log != nil {
		var more time.Duration
		more, p99 = s.log.Lag()
		oldest = max(oldest, more)
	}
	return oldest, p99
}
