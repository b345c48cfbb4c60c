package brands

import (
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/api"
)

// maxChangesPerHour limits an operator's own changes at one node, because each one stays in
// the audit log.
const maxChangesPerHour = 30

// quota holds the times of each operator's recent changes. The zero value is ready for use.
type quota struct {
	mu      sync.Mutex
	changes map[string][]time.Time
}

// take counts a change, or refuses it.
func (q *quota) take(operator string, now time.Time) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	recent := slices.DeleteFunc(slices.Clone(q.changes[operator]), func(at time.Time) bool { return now.Sub(at).Abs() >= time.Hour })
	if len(recent) >= maxChangesPerHour {
		return api.RefuseFor(recent[0].Add(time.Hour).Sub(now), "rate_limited",
			"an operator can change its settings %d times an hour: wait, or ask an administrator", maxChangesPerHour)
	}
	if q.changes == nil {
		q.changes = map[string][]time.Time{}
	}
	q.changes[operator] = append(recent, now)
	return nil
}

// refund undoes take for a change that was not applied.
func (q *quota) refund(operator string, at time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if i := slices.IndexFunc(q.changes[operator], at.Equal); i >= 0 {
		q.changes[operator] = slices.Delete(q.changes[operator], i, i+1)
	}
}
