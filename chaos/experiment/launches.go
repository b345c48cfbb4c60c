package experiment

import (
	"context"
	"fmt"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
)

const launchPause = 250 * time.Millisecond

// Launches is what a casino that knows only one node saw of its launches.
type Launches struct {
	Node      string `json:"node"`
	Succeeded int    `json:"succeeded"`
	// LongestMS includes retries, and a launch that was still waiting at the end.
	LongestMS float64 `json:"longest_ms"`
	LastError string  `json:"last_error,omitempty"`
}

// startLaunches launches the players' game through each node until ctx is canceled.
func (r *run) startLaunches(ctx context.Context, seats []load.Seat) {
	for _, node := range r.access.Nodes {
		if r.isAbsent(node.Name) {
			continue
		}
		r.potWatchers.Go(func() {
			seen := r.launchThrough(ctx, node, seats)
			r.mu.Lock()
			defer r.mu.Unlock()
			r.timeline.Launches = append(r.timeline.Launches, seen)
		})
	}
}

// launchThrough takes the players in turn, and retries each launch until it succeeds.
func (r *run) launchThrough(ctx context.Context, node client.Node, seats []load.Seat) Launches {
	seen := Launches{Node: node.Name}
	c, err := client.New(ctx, client.Config{Nodes: []client.Node{node}, CA: r.access.CA})
	if err != nil {
		seen.LastError = err.Error()
		return seen
	}
	defer func() { _ = c.Close() }() // the measurements are complete by then
	operator := c.Operator(r.token)
	for due := time.Now(); ctx.Err() == nil; wait.For(ctx, launchPause) {
		_, err := operator.Launch(ctx, &edgereelv1.LaunchRequest{Player: seats[seen.Succeeded%len(seats)].Player, Currency: currency, Game: r.game(), Mode: "real"})
		seen.LongestMS = max(seen.LongestMS, milliseconds(time.Since(due)))
		if err == nil {
			seen.Succeeded, due = seen.Succeeded+1, time.Now().Add(launchPause)
		} else if ctx.Err() == nil {
			seen.LastError = err.Error()
		}
	}
	return seen
}

// launchDoubts lists the reasons why the launches keep a run of s from passing.
func launchDoubts(s *scenario.Scenario, all []Launches) (found []doubt) {
	if s.Load.Launches && len(all) == 0 {
		return []doubt{{Aborted, "no launches were recorded"}}
	}
	for _, seen := range all {
		switch limit := time.Duration(s.SLO.RTOMax); {
		case seen.Succeeded == 0:
			found = append(found, doubt{SLOMissed, fmt.Sprintf("no launch through %s succeeded: %s", seen.Node, seen.LastError)})
		case limit > 0 && seen.LongestMS > milliseconds(limit):
			found = append(found, doubt{SLOMissed, fmt.Sprintf("a launch through %s waited %.0f ms; the limit is %s", seen.Node, seen.LongestMS, limit)})
		}
	}
	return found
}
