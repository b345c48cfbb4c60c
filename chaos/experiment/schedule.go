package experiment

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/internal/wait"
)

// faults injects each fault on schedule and heals it after its duration. If the run is
// aborted, all faults are healed immediately.
func (r *run) faults(ctx context.Context) {
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	began := time.Now()
	var work sync.WaitGroup
	work.Go(func() { r.guard(ctx, abort, began) })
	length := time.Duration(r.cfg.Scenario.Length)
	if in := r.existing(); in != nil {
		length += in.faults(ctx, abort, began)
	} else if r.cfg.Scenario.BlastRadius.AwaitReturn {
		length += r.inTurn(ctx, abort, began)
	} else {
		work.Go(func() { r.onSchedule(ctx, began, r.cfg.Scenario.Plan(), 1) })
	}
	wait.For(ctx, time.Until(began.Add(length)))
	abort(nil)
	work.Wait()
}

// onSchedule injects each fault at its time, and returns when all have ended.
func (r *run) onSchedule(ctx context.Context, began time.Time, plan []scenario.Injection, firstID int) {
	var work sync.WaitGroup
	for n, i := range plan {
		work.Go(func() {
			if wait.For(ctx, time.Until(began.Add(i.At-i.Ahead()))) {
				r.fault(ctx, firstID+n, i, began.Add(i.At))
			}
		})
	}
	work.Wait()
}

// inTurn injects the faults one at a time. After each fault, it pauses the schedule
// until the affected nodes serve again. It returns how far these pauses have delayed
// the schedule.
func (r *run) inTurn(ctx context.Context, abort context.CancelCauseFunc, began time.Time) (late time.Duration) {
	for id, i := range r.cfg.Scenario.Plan() {
		at := began.Add(i.At + late)
		if !wait.For(ctx, time.Until(at.Add(-i.Ahead()))) {
			break
		}
		if in := r.existing(); in != nil && !in.mayInject(ctx) {
			abort(nil)
			break
		}
		nodes := r.fault(ctx, id+1, i, at)
		if ctx.Err() != nil {
			break
		}
		if err := r.back(ctx, id+1, nodes); err != nil {
			abort(err)
			break
		}
		late = max(late, time.Since(began)-i.At-i.For)
	}
	return late
}

// guard aborts a run in which nothing is acknowledged for too long.
func (r *run) guard(ctx context.Context, abort context.CancelCauseFunc, began time.Time) {
	limit := time.Duration(r.cfg.Scenario.Abort.NoAckFor)
	for wait.For(ctx, pollInterval) {
		if silent := min(r.meter.silent(), time.Since(began)); silent > limit {
			err := fmt.Errorf("nothing was acknowledged for %s", silent.Round(time.Second))
			r.event(Event{Kind: EventAbort, Text: err.Error()})
			abort(err)
		}
	}
}

// fault injects one fault at the given time, waits for its duration and heals it. It
// returns the affected nodes. They are selected at the start of the call, so for a
// fault that needs preparation they are selected some time before the injection.
func (r *run) fault(ctx context.Context, id int, i scenario.Injection, at time.Time) (nodes []string) {
	release, err := r.holdWins(ctx, id, i.AtWin)
	if err != nil {
		r.event(Event{Kind: EventTrouble, ID: id, Fault: i.Fault.Name, Text: err.Error()})
		return nil
	}
	defer release()
	nodes = r.choose(i.Whom)
	event := Event{ID: id, Fault: i.Fault.Name, Nodes: nodes}
	trouble := func(err error) {
		event.Kind, event.Text = EventTrouble, fmt.Sprintf("%s of %s: %v", i.Fault.Name, strings.Join(nodes, ", "), err)
		r.event(event)
	}
	if len(nodes) == 0 {
		trouble(fmt.Errorf("selector %q matched no node", i.Whom))
		return nil
	}
	if i.Ahead() > 0 {
		if err := r.stage.prepare(ctx, i, nodes); err != nil {
			trouble(err)
			return nodes
		}
		if !wait.For(ctx, time.Until(at)) {
			return nodes
		}
	}
	if i.DuringMoves {
		if err := r.awaitMove(ctx, id, nodes); err != nil {
			trouble(err)
			return nodes
		}
		if i.Whom.Role != "" && i.Ahead() == 0 { // the moves change the leaders
			nodes = r.choose(i.Whom)
		}
	}
	event.Kind, event.Nodes = EventInject, nodes
	r.event(event)
	made, err := r.inject(ctx, id, i, nodes)
	release()
	if err != nil {
		trouble(err)
	} else {
		r.hold(ctx, i, made, event)
	}
	if made.heal == nil {
		return nodes
	}
	limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), faultLimit)
	defer cancel()
	if err := made.heal(limited); err != nil {
		trouble(fmt.Errorf("not healed: %w", err))
		return nodes
	}
	event.Kind, event.Text = EventHeal, made.says
	if made.seen != nil {
		event.Text, event.ShowedNS = made.seen(), int64(made.showed())
	}
	if made.packets != nil {
		event.Packets = made.packets()
	}
	r.event(event)
	if made.confirm != nil {
		if err := made.confirm(ctx); err != nil {
			trouble(err)
		}
	}
	return nodes
}

func (r *run) choose(whom scenario.Selector) (nodes []string) {
	for _, m := range whom.Choose(r.members()) {
		nodes = append(nodes, m.Node)
	}
	return nodes
}

// inject starts a fault. An abort does not interrupt that, because a partial fault may be
// impossible to heal. Growing and shrinking take long and need no healing.
func (r *run) inject(ctx context.Context, id int, i scenario.Injection, nodes []string) (effect, error) {
	if in := r.existing(); in != nil && !injectedByNode(i.Fault) {
		return in.make(ctx, i, nodes) // the guard limits a command, and heals after a partial one
	}
	limit := resizeLimit
	if i.Fault.Name != faultGrow && i.Fault.Name != faultShrink {
		ctx, limit = context.WithoutCancel(ctx), faultLimit
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	made, err := r.stage.make(ctx, i, nodes)
	if err == nil && i.DuringMoves {
		err = r.observeMoves(ctx, id, nodes)
	}
	return made, err
}

// hold waits for the fault's duration and polls made.watch for violations.
func (r *run) hold(ctx context.Context, i scenario.Injection, made effect, event Event) {
	if made.watch == nil {
		wait.For(ctx, i.For)
		return
	}
	end := time.Now().Add(i.For)
	for time.Now().Before(end) {
		if bad := made.watch(ctx); bad != "" {
			event.Kind, event.Text = EventNotRefused, bad
			r.event(event)
			return
		}
		if !wait.For(ctx, pollInterval) {
			return
		}
	}
	event.Kind, event.Text = EventRefused, "the process did not serve"
	r.event(event)
}
