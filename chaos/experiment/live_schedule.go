package experiment

import (
	"context"
	"slices"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

// faults injects the scenario's faults or watches for somebody else's, and returns how far they
// have delayed the schedule.
func (in *existing) faults(ctx context.Context, abort context.CancelCauseFunc, began time.Time) time.Duration {
	stopGuard := untilHealed(ctx, func(guarding context.Context) error {
		in.guardScope(guarding, abort)
		return nil
	})
	defer func() { _ = stopGuard(ctx) }()
	switch {
	case !in.mayInject(ctx):
		abort(nil)
	case len(in.run.cfg.Scenario.Method) == 0:
		in.watch(ctx, abort)
	case in.oneAtATime():
		return in.run.inTurn(ctx, abort, began)
	default:
		return in.inGroups(ctx, abort, began)
	}
	return 0
}

// inGroups injects each group of overlapping faults on schedule, once the previous group is healed.
func (in *existing) inGroups(ctx context.Context, abort context.CancelCauseFunc, began time.Time) (late time.Duration) {
	plan := in.run.cfg.Scenario.Plan()
	for next := 0; next < len(plan); {
		first, end := next, plan[next].At+plan[next].For
		for next++; next < len(plan) && plan[next].At < end; next++ {
			end = max(end, plan[next].At+plan[next].For)
		}
		if !wait.For(ctx, time.Until(began.Add(plan[first].At+late))) || !in.mayInject(ctx) {
			abort(nil)
			break
		}
		in.run.onSchedule(ctx, time.Now().Add(-plan[first].At), plan[first:next], first+1)
		for len(in.overlapped) > 0 {
			if err := (<-in.overlapped).awaitHealing(); err != nil {
				in.run.event(Event{Kind: EventTrouble, Text: err.Error()})
				abort(err)
				return late
			}
		}
		late = max(late, time.Since(began)-end)
	}
	return late
}

// oneAtATime reports whether no faults are meant to overlap. Each then waits for the previous one,
// so that a slow command or a slow restart cannot cost a real cluster its quorum.
func (in *existing) oneAtATime() bool {
	s := in.run.cfg.Scenario
	plan := s.Plan()
	for n := 1; n < len(plan); n++ {
		if plan[n].At < plan[n-1].At+plan[n-1].For {
			return s.BlastRadius.AwaitReturn
		}
	}
	return true
}

// mayInject waits until every node is healthy and has its ports open. If it returns false, the timeline has the reason.
func (in *existing) mayInject(ctx context.Context) bool {
	r := in.run
	r.mu.Lock()
	troubled := slices.ContainsFunc(r.timeline.Events, func(e Event) bool { return e.Kind == EventTrouble })
	r.mu.Unlock()
	if troubled {
		return false
	}
	problem := in.await(ctx, func(now statuses) string {
		for _, node := range r.names() {
			if now[node] == nil || now.lost(node, r.names()) {
				return node + " is unreachable"
			}
		}
		for _, v := range now.voterHealth() {
			if v.GetProblem() != "" {
				return v.GetNode() + " is not healthy: " + v.GetProblem()
			}
		}
		return in.closedPort(r.names())
	})
	if problem != "" {
		r.event(Event{Kind: EventAbort, Text: "it is not safe to inject a fault, because " + problem})
		return false
	}
	in.scope.reset()
	return true
}
