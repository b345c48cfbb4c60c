package client

import (
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"
)

// lateTimes limits how long a slow attempt stays open while the call tries other
// nodes: limit = lateTimes * attempt timeout. By then the slow node is certain to have
// dropped the request.
const lateTimes = 3

// errLate is recorded for an attempt that has timed out but is still in flight.
var errLate = errors.New("the node did not respond in time")

// hedge continues a call on other nodes while a slow attempt is still in flight. The
// first result wins, which is safe because an idempotency key has the same result on
// every node. Without hedging, the client would discard a slow node's response and
// then wait for the next node, which may be down.
//
// Once the hedge starts, its goroutine owns the handle and progress until done is
// closed. Until then, timer is guarded by at.mu.
type hedge struct {
	at     *node
	timer  *time.Timer
	cancel context.CancelFunc
	done   chan struct{}

	response proto.Message
	failed   *Error
}

// canHedge reports whether op may be in flight on two nodes at once.
func (h *handle) canHedge(op operation) bool {
	return !op.pinned && op.timeout == 0 && len(h.c.nodes) > 1
}

// hedgeAfter arranges for the call to continue on other nodes, in parallel with the
// current attempt. The hedge starts when the time limit expires, or earlier if the
// current node seems to be down. If the call finishes on another node, the hedge calls
// stop to cancel the original attempt.
func (h *handle) hedgeAfter(ctx context.Context, limit time.Duration, op operation, p *progress, stop func()) *hedge {
	o := &hedge{at: h.at, done: make(chan struct{})}
	ctx, o.cancel = context.WithCancel(ctx)
	o.at.mu.Lock()
	defer o.at.mu.Unlock()
	o.at.waiting[o] = struct{}{}
	o.timer = time.AfterFunc(limit, func() {
		defer close(o.done)
		defer stop()
		o.at.overdue(o, stop)
		defer o.at.overdue(o, nil)
		p.unheard.Add(1)
		p.last = failure{effect: Unknown, silent: true, err: errLate}
		h.silence(op, p)
		h.wait(ctx, p)
		o.response, o.failed = h.attempts(ctx, op, p)
	})
	return o
}

// hurry makes all calls that are waiting for n try another node now, without waiting
// for their attempt timeouts.
func (n *node) hurry() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for o := range n.waiting {
		if o.timer.Stop() {
			o.timer.Reset(0)
		}
	}
	clear(n.waiting)
}

// overdue registers the cancel function of a slow attempt whose call has moved on to
// other nodes, so that node.Full can cancel the attempt. Passing a nil function
// removes the registration.
func (n *node) overdue(o *hedge, stop func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if stop == nil {
		delete(n.late, o)
	} else {
		n.late[o] = stop
	}
}

// Full is called when the stream to n is at its limit of requests in flight. It
// cancels the slow attempts whose calls have already moved on to other nodes.
// Otherwise requests for one unresponsive shard could fill the stream and block the
// players of other shards.
func (n *node) Full() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, stop := range n.late {
		stop()
	}
	clear(n.late)
}

// stopTimer prevents the hedge from starting. It returns false if the hedge has
// already started.
func (o *hedge) stopTimer() bool {
	o.at.mu.Lock()
	defer o.at.mu.Unlock()
	delete(o.at.waiting, o)
	return o.timer.Stop()
}

// end handles the result of the original attempt and reports whether the hedge had
// started. If so, o.response and o.failed hold the result of the call.
func (o *hedge) end(p *progress, response proto.Message, failed *failure) (began bool) {
	defer o.cancel()
	if o.stopTimer() {
		return false
	}
	if failed == nil {
		o.cancel()
		<-o.done
		o.response, o.failed = response, nil
		return true
	}
	if failed.effect != Unknown {
		p.unheard.Add(-1) // this attempt can no longer commit
	}
	<-o.done
	return true
}
