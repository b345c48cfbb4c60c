package experiment

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

// errTurnedAway ends the faults: with one node less the next could take a majority.
var errTurnedAway = errors.New("a node did not come back")

// How a node that is back is told: as often as this it is asked, and so many entries
// it may be behind.
const (
	backEvery  = 50 * time.Millisecond
	mostBehind = 100
)

// back waits until healed nodes serve again, and writes down which do not.
func (r *run) back(ctx context.Context, id int, nodes []string) error {
	limited, cancel := context.WithTimeout(ctx, time.Duration(r.cfg.Scenario.Heal.Within))
	defer cancel()
	for _, name := range nodes {
		began := time.Now()
		event := Event{ID: id, Kind: EventReturned, Nodes: []string{name}}
		why := r.awaitNode(limited, name)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		event.Text = fmt.Sprintf("after %d ms", time.Since(began).Milliseconds())
		if why != "" {
			event.Kind, event.Text = EventTurnedAway, fmt.Sprintf("%s has its own disk and does not serve again: %s", name, why)
		}
		r.event(event)
		if why != "" {
			return errTurnedAway
		}
	}
	return nil
}

// awaitNode says why a node does not serve by the end of ctx, or that its process
// ended, "" as soon as it serves.
func (r *run) awaitNode(ctx context.Context, name string) string {
	for {
		why := r.missing(ctx, name)
		if why == "" {
			return ""
		}
		if how, ended := r.stage.ended()[name]; ended {
			return how
		}
		if !wait.For(ctx, backEvery) {
			return why
		}
	}
}

// missing says what a node lacks to do its part, "" where it lacks nothing.
func (r *run) missing(ctx context.Context, name string) string {
	status, err := r.status(ctx, name)
	if err != nil {
		return err.Error()
	}
	for _, s := range status.GetShards() {
		switch {
		case s.GetTrouble() != "":
			return s.GetTrouble()
		case s.GetLeader() == "":
			return fmt.Sprintf("it knows no leader of shard %d", s.GetShard())
		case s.GetLastIndex() > s.GetAppliedIndex()+mostBehind: // its log is not applied yet
			return fmt.Sprintf("it is %d entries behind in shard %d", s.GetLastIndex()-s.GetAppliedIndex(), s.GetShard())
		}
	}
	return ""
}
