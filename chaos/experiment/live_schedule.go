package experiment

import (
	"context"
	"slices"
	"time"
)

// faults injects the scenario's faults or watches for somebody else's, and returns how far they
// have delayed the schedule.
func (in *existing) faults(ctx context.Context, abort context.CancelCauseFunc, began time.Time) time.Duration {
	switch {
	case !in.mayInject(ctx):
		abort(nil)
	case len(in.run.cfg.Scenario.Method) == 0:
		in.watch(ctx)
	case in.oneAtATime():
		return in.run.inTurn(ctx, abort, began)
	default:
		late := time.Since(began)
		in.run.onSchedule(ctx, time.Now())
		return late
	}
	return 0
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

// mayInject waits until every node is healthy. If it returns false, the timeline has the reason.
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
		return ""
	})
	if problem != "" {
		r.event(Event{Kind: EventAbort, Text: "it is not safe to inject a fault, because " + problem})
	}
	return problem == ""
}
