package experiment

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

// errTurnedAway means that a node did not recover after a fault was healed. The
// remaining faults are then skipped, because losing a second node could break the
// quorum.
var errTurnedAway = errors.New("a node did not come back")

// A healed node is polled every returnPollInterval. It counts as recovered when its
// backlog of unapplied Raft log entries is at most maxUnappliedEntries.
const (
	returnPollInterval  = 50 * time.Millisecond
	maxUnappliedEntries = 100
)

// back waits until the healed nodes serve again and records the outcome in the
// timeline.
func (r *run) back(ctx context.Context, id int, nodes []string) error {
	limited, cancel := context.WithTimeout(ctx, time.Duration(r.cfg.Scenario.Heal.Within))
	defer cancel()
	for _, name := range nodes {
		if r.isAbsent(name) {
			continue
		}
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

// awaitNode waits until a node serves and returns "". If the node exits or ctx is
// canceled first, it returns the reason.
func (r *run) awaitNode(ctx context.Context, name string) string {
	for {
		why := r.missing(ctx, name)
		if why == "" {
			return ""
		}
		if how, ended := r.stage.ended()[name]; ended {
			return how
		}
		if !wait.For(ctx, returnPollInterval) {
			return why
		}
	}
}

// missing returns the reason why a node has not recovered, or "" if it has.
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
		case s.GetLastIndex() > s.GetAppliedIndex()+maxUnappliedEntries: // its log is not applied yet
			return fmt.Sprintf("it is %d entries behind in shard %d", s.GetLastIndex()-s.GetAppliedIndex(), s.GetShard())
		}
	}
	return ""
}
