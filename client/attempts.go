package client

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/internal/stall"
)

// attemptLifetime is how long an attempt stays open. It exceeds the 5 s after which a node
// gives up, because sending a request to a slow node again would only repeat its work.
const attemptLifetime = 6 * time.Second

// chainedLifetime replaces it for an operation that is chained. It equals the default budget.
const chainedLifetime = 15 * time.Second

// maxBroken is the number of incomplete responses after which a read's budget is no longer
// extended. Otherwise responses that always break off would be requested forever.
const maxBroken = 3

// errLate is recorded for an attempt that is overdue but still in flight.
var errLate = errors.New("the node did not respond in time")

// flight is an attempt that runs in its own goroutine.
type flight struct {
	attempt
	at     *node
	cancel context.CancelFunc
	// late is set once the call has stopped waiting for this attempt alone.
	late bool
	// heard is when the latest part of a read's response arrived, or nil.
	heard atomic.Pointer[time.Time]

	// The goroutine sets these fields before it sends the flight to retrier.ended.
	response proto.Message
	failed   *failure
	stats    Stats
}

// events holds what a retrier waits on. Calls reuse it through Client.events.
type events struct {
	ended chan *flight
	// timer expires when the awaited attempt is overdue or, without one, when the next is due.
	timer *time.Timer
	// flights is the storage for progress.inFlight.
	flights [1 + maxHedges]*flight
}

func newEvents() any { return &events{ended: make(chan *flight), timer: time.NewTimer(time.Hour)} }

// retrier runs the attempts of one call, at most one at a time on each node. The first result
// wins, which is safe because an idempotency key has the same result on every node. Only the
// caller's goroutine uses it.
type retrier struct {
	*route
	*events
	op      operation
	p       *progress
	awaited *flight
	// gone is closed if the latest attempt's node is reported unreachable.
	gone <-chan struct{}
	// width is the number of attempts that may be in flight at once.
	width int
	// broken counts the attempts that failed after a part of their response.
	broken int
}

// attempts sends a request until its outcome is known or ctx is done.
func attempts(ctx context.Context, way *route, op operation, p *progress) (proto.Message, *Error) {
	if ctx.Err() != nil {
		return nil, p.giveUp(ctx, op)
	}
	r := retrier{route: way, op: op, p: p, events: way.c.events.Get().(*events), width: 1}
	defer r.release()
	p.inFlight = r.flights[:0]
	r.start(ctx)
	// Attempts end with ctx. Their results still decide the effect.
	for done := ctx.Done(); done != nil || len(p.inFlight) > 0; {
		select {
		case <-done:
			done = nil
		case <-r.gone:
			if r.gone = nil; r.awaited != nil {
				r.overdue(true)
			} else {
				r.timer.Reset(0) // the hedge no longer waits for the budget
			}
		case <-r.timer.C:
			if left := r.receivingFor(); left > 0 {
				r.timer.Reset(left)
			} else if r.awaited != nil {
				r.overdue(false)
			} else if ctx.Err() == nil {
				r.start(ctx)
			}
		case f := <-r.ended:
			r.land(f)
			if response, failed := r.result(ctx, f); response != nil || failed != nil {
				r.cancelRest()
				return response, failed
			}
		}
	}
	return nil, p.giveUp(ctx, op)
}

// release lets another call use the events, unless a panic has left an attempt in flight.
func (r *retrier) release() {
	if r.timer.Stop(); len(r.p.inFlight) == 0 {
		r.c.events.Put(r.events)
	}
}

// start sends the request to the current node, or to another if that one already has it.
func (r *retrier) start(ctx context.Context) {
	if r.p.waitsFor(r.at) {
		r.c.suspect(r.at)
		if r.move(r.op, r.p); r.p.waitsFor(r.at) {
			return
		}
	}
	f, lifetime := &flight{at: r.at}, attemptLifetime
	if r.op.timeout > 0 {
		lifetime = r.op.timeout
	} else if r.op.chained {
		lifetime = chainedLifetime
	}
	r.timer.Stop()
	if r.canHedge(r.op) {
		r.gone = r.at.nextGone()
		r.timer.Reset(r.attemptTime(r.p))
	}
	r.p.attempts++
	r.p.inFlight, r.awaited = append(r.p.inFlight, f), f
	r.width = max(r.width, len(r.p.inFlight))
	limited, cancel := r.op.withTimeout(ctx, lifetime)
	if f.cancel = cancel; r.op.read {
		extendsBudget := r.broken < maxBroken
		f.receiving = func() {
			f.heard.Store(new(time.Now()))
			if stall.Progress(limited); extendsBudget {
				stall.Progress(ctx)
			}
		}
	}
	c, send, ended := r.c, r.op.send, r.ended
	f.token, f.isPlayer = r.currentToken(), r.isPlayer
	go func() {
		f.response, f.failed = c.send(limited, f.at, &f.attempt, send, &f.stats)
		ended <- f
	}()
}

// receivingFor returns how much longer a hedge waits because a response is arriving. A second
// copy would only compete with it for the link.
func (r *retrier) receivingFor() (left time.Duration) {
	for _, f := range r.p.inFlight {
		if heard := f.heard.Load(); heard != nil {
			left = max(left, r.attemptTime(r.p)-time.Since(*heard))
		}
	}
	return left
}

// overdue schedules a hedge for the awaited attempt, which stays in flight.
func (r *retrier) overdue(unreachable bool) {
	f := r.awaited
	f.late, r.awaited = true, nil
	f.at.setLate(f, true)
	r.p.last = failure{effect: Unknown, silent: true, err: errLate}
	r.p.silences++
	r.p.leave(f.at)
	switch {
	case len(r.p.inFlight) == len(r.c.nodes):
		r.timer.Stop()
	case unreachable || len(r.p.inFlight) < r.width || r.hedges.spend():
		r.timer.Reset(r.pause(r.p))
	default:
		r.timer.Reset(unpaidHedgeDelay())
	}
}

// land records that an attempt has ended.
func (r *retrier) land(f *flight) {
	f.cancel()
	r.p.inFlight = slices.DeleteFunc(r.p.inFlight, func(other *flight) bool { return other == f })
	r.stats.Streamed += f.stats.Streamed
	if f.late {
		f.at.setLate(f, false)
	} else {
		r.awaited, r.gone = nil, nil
	}
	if f.failed != nil && f.heard.Load() != nil {
		r.broken++
	}
	if f.resent.Load() {
		r.p.attempts++
	}
	if f.failed != nil && (f.failed.effect == Unknown || f.resent.Load()) && !r.op.read {
		r.p.uncertain = true
	}
}

// result returns the call's result if f decides it. Otherwise it schedules the next attempt and
// returns nil twice.
func (r *retrier) result(ctx context.Context, f *flight) (proto.Message, *Error) {
	switch {
	case f.failed == nil:
		r.at, r.p.late = f.at, f.late
		switch {
		case r.p.silences == 0:
			r.hedges.earn(promptCalls)
		case slices.Contains(r.p.left, f.at.index) && !f.resent.Load():
			r.hedges.earn(1)
		default: // the hedges are refunded, because they helped or UDP was blocked
			r.hedges.earn((r.width - 1) * callsPerHedge)
		}
		return f.response, nil
	case r.awaited != nil && f.failed.redirects() && !slices.Contains(f.failed.detail.GetNodes(), r.awaited.at.Name):
		r.awaited.late = true // it waits for the same area
		r.awaited.at.setLate(r.awaited, true)
		r.awaited, r.gone = nil, nil
	case r.awaited != nil: // a newer attempt may yet succeed
		return nil, nil
	case ctx.Err() != nil && f.sure.Load() && r.p.last.detail.GetCode() != "": // the earlier error says more
		return nil, nil
	}
	r.at, r.p.last = f.at, *f.failed
	// A late rejection is not judged while other attempts are open. They are probably about to
	// be rejected too, which makes the effect certain.
	if !f.late || f.failed.effect != NotApplied || len(r.p.inFlight) == 0 {
		if response, failed := r.resolve(ctx, r.op, r.p); response != nil || failed != nil {
			return response, failed
		}
	}
	r.timer.Reset(r.pause(r.p))
	return nil, nil
}

// cancelRest ends the attempts that are still in flight, and waits for them.
func (r *retrier) cancelRest() {
	for _, f := range r.p.inFlight {
		f.cancel()
	}
	for len(r.p.inFlight) > 0 {
		r.land(<-r.ended)
	}
}
