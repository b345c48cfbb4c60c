package fence

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/backup"
)

// growthLasts is longer than an idle cluster takes to commit and upload a clock reading.
const growthLasts = 3 * time.Minute

// watchGrowth tells a cluster that has lost data from a copy of one that still runs. A shard that
// is stopped uploads nothing, so its growth is another cluster's. No two clocks are compared.
func (f *Fence) watchGrowth(ctx context.Context) {
	var known map[backup.End]bool
	var grew time.Time
	for wait.For(ctx, f.cfg.Interval/4) {
		if f.State().Behind == "" {
			known, grew = nil, time.Time{}
		} else if ends, err := f.currentEnds(ctx); err != nil {
			continue // an outage says nothing about the other cluster
		} else {
			for end := range ends {
				if known != nil && !known[end] && f.stops(f.State(), end.Group) {
					grew = time.Now()
				}
			}
			known = ends
		}
		f.update(func(s *State) { s.growing = time.Since(grew) < growthLasts })
	}
}

func (f *Fence) currentEnds(ctx context.Context) (map[backup.End]bool, error) {
	ctx, cancel := context.WithTimeout(ctx, targetTimeout)
	defer cancel()
	ends, err := f.cfg.Ends(ctx)
	set := map[backup.End]bool{}
	for _, end := range ends {
		set[end] = true
	}
	return set, err
}

// behindText is the text of a refused write or upload.
func (f *Fence) behindText(s State) string {
	who := backup.Behind{Areas: f.behindAreas(s), Growing: s.growing}
	return who.Subject() + " is read-only, because it is behind its own backup; " + who.Advice()
}
