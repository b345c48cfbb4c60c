package client

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
)

const (
	// maxAttemptTime is what an attempt may grow to.
	maxAttemptTime = 3 * time.Second
	// firstPause and maxPause bound the wait after a refusal of one attempt.
	firstPause = 20 * time.Millisecond
	maxPause   = 250 * time.Millisecond
	// patience is how many refusals in a row make a call ask another node.
	patience = 3
)

// Call is a finished call, for whoever keeps a history of them.
type Call struct {
	// Kind is the operation's word: "play", "open_session", "deposit" ...
	Kind string
	// Request was sent unchanged in every attempt. Response is nil after an
	// error.
	Request, Response proto.Message
	// Err is nil for an acknowledged call.
	Err *Error
	// Node answered last; Attempts counts all of them.
	Node     string
	Attempts int
	// Began and Ended are the client's clock around the whole call.
	Began, Ended time.Time
}

// Stats are the figures of one Player, Operator or Node.
type Stats struct {
	Calls, Attempts uint64
	// Streamed counts the attempts a play stream answered.
	Streamed uint64
	// Failovers counts moves to another node because of a failure.
	Failovers uint64
	// LongestGap is the longest time between two acknowledgements.
	LongestGap time.Duration
}

// repeatKey marks a context in which a key of unknown effect is repeated.
type repeatKey struct{}

// AfterUnknown marks the calls under ctx as repeats of a key whose effect an
// earlier call left unknown. A refusal is then not final either: the attempts
// of the earlier call can still commit.
func AfterUnknown(ctx context.Context) context.Context {
	return context.WithValue(ctx, repeatKey{}, true)
}

// handle is one caller's way through the cluster. It belongs to the caller's
// goroutine.
type handle struct {
	c     *Client
	token string
	// at is the node in use, nil before the first call.
	at *node
	// leads is the node that decided the last operation; nil where none is known.
	leads *node
	// inRound pins the node: nobody is moved during a round.
	inRound bool
	stats   Stats
	lastAck time.Time
}

// operation is one call with everything that stays the same in its attempts.
type operation struct {
	kind    string
	request proto.Message
	// send makes one attempt.
	send func(ctx context.Context, n *node) (proto.Message, error)
	// lookUp answers for a key that left the retained window; nil without one.
	lookUp func(ctx context.Context, n *node) (proto.Message, error)
	// read is a call that cannot move money; run looks it up.
	read bool
	// local is a call that a node answers by itself, also one that has lost its
	// cluster.
	local bool
	// yields ends the call where it is refused while an earlier attempt may still
	// commit: the caller has a way to refuse that one, too.
	yields bool
	// pinned calls are for one node and never fail over; once is for a single attempt.
	pinned, once bool
	// timeout replaces the attempt's, for calls that take long by nature.
	timeout time.Duration
}

// progress is what a running call has learned. It lives as long as the call.
type progress struct {
	attempts int
	// uncertain is set once an attempt ended without an answer that speaks for
	// it: it may commit at any later time. unheard counts those whose time is
	// over and that have not spoken yet; see overlap.
	uncertain bool
	unheard   atomic.Int32
	refusals  int       // in a row, from the present node
	since     time.Time // when the present node was first asked
	silences  int       // all together
	visited   map[*node]bool
	stayed    bool // at the present node, because the others seem to have ended
	// left are the nodes that were asked in vain; late says that the answer came from
	// the last of them after all.
	left []int
	late bool
	last failure
}

// unsure says whether an attempt may still commit.
func (p *progress) unsure() bool { return p.uncertain || p.unheard.Load() > 0 }

// invoke runs an operation that sends a request to a procedure, such as (*node).Deposit.
func invoke[Request, Response proto.Message](ctx context.Context, h *handle, op operation,
	procedure func(*node, context.Context, Request) (Response, error), request Request,
) (Response, error) {
	op.request = request
	op.send = func(ctx context.Context, n *node) (proto.Message, error) { return procedure(n, ctx, request) }
	response, err := h.run(ctx, op)
	if err != nil {
		var none Response
		return none, err
	}
	return response.(Response), nil
}

// run makes attempts with the same request until the key answers.
func (h *handle) run(ctx context.Context, op operation) (proto.Message, error) {
	op.read = api.AccessOf(op.request) == api.Reads
	began := h.c.cfg.Now()
	ctx, cancel := context.WithTimeout(ctx, max(h.c.cfg.Budget, op.timeout))
	defer cancel()
	h.c.wake(began)
	h.settle(op)
	p := &progress{visited: map[*node]bool{}, uncertain: ctx.Value(repeatKey{}) != nil, since: began}
	response, failed := h.attempts(ctx, op, p)
	h.finish(op, p, began, response, failed)
	if failed != nil {
		return nil, failed
	}
	return response, nil
}

func (h *handle) attempts(ctx context.Context, op operation, p *progress) (proto.Message, *Error) {
	for {
		if ctx.Err() != nil {
			return nil, p.giveUp(ctx, op)
		}
		p.attempts++
		response, failed, over := h.ask(ctx, op, p)
		if over != nil {
			return over.response, over.failed
		}
		if failed == nil {
			return response, nil
		}
		p.last = *failed
		if p.last.detail.GetCode() == codeKeyExpired && p.last.effect == Unknown {
			return nil, p.fail(Unknown) // it was decided, and no node can say more
		}
		if p.last.detail.GetCode() == codeAlreadyDecided && !op.read {
			if op.lookUp == nil {
				return nil, p.fail(Unknown)
			}
			p.uncertain = true // decided, but how is not known yet
			p.attempts++
			if response, failed = h.attempt(ctx, op.lookUp, h.attemptTime(op, p)); failed == nil {
				return response, nil
			}
			p.last = *failed
			if p.last.effect == NotApplied && p.last.detail.GetCode() == codeUnknownStep {
				return nil, p.fail(NotApplied) // its session is closed and forgotten, and never made it
			}
		}
		if failed := h.judge(op, p); failed != nil {
			return nil, failed
		}
		if op.once {
			return nil, p.giveUp(ctx, op)
		}
		h.wait(ctx, p)
	}
}

// judge decides what a failed attempt means for the call: an error ends it,
// nil goes on. It also chooses the node of the next attempt.
func (h *handle) judge(op operation, p *progress) *Error {
	code := p.last.detail.GetCode()
	if p.last.effect == NotApplied && !op.pinned {
		h.c.refused(h.at, p.left)
	}
	switch {
	case p.last.effect == NotApplied && (op.read || !p.unsure() || api.Final(code)):
		return p.fail(NotApplied)
	case p.last.effect == NotApplied && api.Decided(code):
		return p.fail(Unknown) // by an earlier attempt, perhaps; asking on does not help
	case p.last.effect == NotApplied && op.yields:
		failed := p.fail(Unknown)
		failed.refused = true
		return failed
	case p.last.effect == Unknown && !op.read:
		p.uncertain = true
	}
	if p.last.silent {
		h.silence(op, p)
		return nil
	}
	p.refusals++
	switch {
	case code == codeDraining || code == codeOverloaded || code == codeNotHere:
		h.move(op, p)
	case p.refusals >= patience || h.c.cfg.Now().Sub(p.since) >= h.c.cfg.AttemptTimeout:
		p.leave(h.at)
		h.move(op, p)
	}
	return nil
}

func (p *progress) leave(n *node) {
	if !slices.Contains(p.left, n.index) {
		p.left = append(p.left, n.index)
	}
}

// silence is a node that said nothing in its time: another one is asked.
func (h *handle) silence(op operation, p *progress) {
	p.silences++
	p.leave(h.at)
	h.c.suspect(h.at)
	h.move(op, p)
}

// ask makes one attempt at the present node. Where the call went on with others
// before it ended, over has what the call came to.
func (h *handle) ask(ctx context.Context, op operation, p *progress) (response proto.Message, failed *failure, over *overlap) {
	at, limit := h.at, h.attemptTime(op, p)
	if !h.overlaps(op) {
		response, failed = h.attempt(ctx, op.send, limit)
		return response, failed, nil
	}
	sending, cancel := context.WithTimeout(ctx, lateTimes*limit)
	defer cancel()
	var own Stats
	over = h.overlapAfter(ctx, limit, op, p, cancel)
	response, failed = h.c.send(sending, at, h.token, op.send, &own)
	began := over.end(p, response, failed)
	h.stats.Streamed += own.Streamed
	if !began {
		return response, failed, nil
	}
	if failed == nil {
		h.at, p.late = at, true
	}
	return nil, nil, over
}

// attempt sends once to the present node and waits for limit at most.
func (h *handle) attempt(ctx context.Context, send func(context.Context, *node) (proto.Message, error), limit time.Duration) (proto.Message, *failure) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return h.c.send(ctx, h.at, h.token, send, &h.stats)
}

// send makes an attempt and says what it came to.
func (c *Client) send(ctx context.Context, n *node, token string, call func(context.Context, *node) (proto.Message, error), stats *Stats) (proto.Message, *failure) {
	a := &attempt{token: token}
	began := c.cfg.Now()
	c.used.Store(began.UnixNano()) // a call may take longer than the standby is kept
	response, err := call(context.WithValue(ctx, attemptKey{}, a), n)
	if a.streamed.Load() {
		stats.Streamed++
	}
	if err == nil {
		c.took(c.cfg.Now().Sub(began))
		return response, nil
	}
	failed := classify(err)
	if failed.silent && a.sure.Load() {
		failed.effect = NotAppliedRetryable
	}
	return nil, &failed
}

// slowTimes is how many times longer than usual an answer takes before another
// node is asked: a busy cluster is not asked twice for being busy.
const slowTimes = 4

// attemptTime grows with every node that stayed silent, so that a slow cluster
// gets its answer in at last. A node that left its last call to another one gets no
// longer than answers usually take.
func (h *handle) attemptTime(op operation, p *progress) time.Duration {
	if op.timeout > 0 {
		return op.timeout
	}
	rtt, struck := h.c.roundTrip(h.at)
	usual := slowTimes * time.Duration(h.c.typical.Load())
	limit := max(h.c.cfg.AttemptTimeout+4*rtt, usual)
	if struck {
		limit = min(limit, max(h.c.cfg.AttemptTimeout/6, usual)+4*rtt)
	}
	for range min(p.silences, 8) {
		limit += limit / 2
	}
	return h.at.lane.bound(min(limit, maxAttemptTime))
}

// settle takes the client's preferred node where the caller may be moved, or the
// one that leads the caller's shard where that is as near: every other node would
// have to ask it.
func (h *handle) settle(op operation) {
	if op.pinned || h.inRound && h.at != nil {
		return
	}
	h.at = h.c.choose(h.leads)
}

// learn notes which node leads the caller's shard: it is the one that decides.
func (h *handle) learn(op operation, response proto.Message) {
	decided, ok := response.(interface{ GetPosition() *edgereelv1.Position })
	if !ok || op.read || op.pinned {
		return
	}
	if name := decided.GetPosition().GetNode(); h.leads == nil || h.leads.Name != name {
		h.leads = h.c.named(name)
	}
}

// move goes to the best node this call has not asked yet, and starts over when
// it has asked them all. Where only nodes are left whose process seems to have ended, it
// stays once before it asks them: that may be forged, and they may be back.
func (h *handle) move(op operation, p *progress) {
	p.refusals, p.since = 0, h.c.cfg.Now()
	if op.pinned || len(h.c.nodes) == 1 {
		return
	}
	if len(p.visited) >= len(h.c.nodes)-1 {
		clear(p.visited)
	}
	p.visited[h.at] = true
	gone := func(n *node) bool { return h.c.cfg.Now().Sub(time.Unix(0, n.goneAt.Load())) < h.c.cfg.SuspectTime }
	var next *node
	for _, i := range h.c.order() {
		if n := h.c.nodes[i]; !p.visited[n] && (next == nil || gone(next) && !gone(n)) {
			next = n
		}
	}
	if next == nil {
		return
	}
	if p.stayed = !p.stayed && gone(next) && !gone(h.at); p.stayed {
		return
	}
	h.at = next
	h.stats.Failovers++
}

// wait pauses before the next attempt: not after the first silences, when
// another node can answer at once; otherwise longer each time, with jitter.
func (h *handle) wait(ctx context.Context, p *progress) {
	if p.last.silent && p.silences < len(h.c.nodes) || p.last.unasked && p.attempts < len(h.c.nodes) {
		return
	}
	limit := firstPause
	for range min(p.attempts-1, 6) {
		limit *= 2
	}
	limit = min(limit, maxPause)
	jitter := rand.N(limit/2 + 1) //nolint:gosec // spreads retries, guards nothing
	pause := max(limit/2+jitter, time.Duration(p.last.detail.GetRetryAfterMs())*time.Millisecond)
	wait.For(ctx, pause)
}

// giveUp ends a call whose budget or caller ended first.
func (p *progress) giveUp(ctx context.Context, op operation) *Error {
	if p.last.err == nil {
		p.last = classify(context.Cause(ctx)) // nothing was sent
	}
	effect := NotAppliedRetryable
	if p.unsure() && !op.read {
		effect = Unknown
	}
	return p.fail(effect)
}

func (p *progress) fail(effect Effect) *Error {
	failed := &Error{
		Effect: effect, Code: p.last.detail.GetCode(), Hint: p.last.detail.GetHint(), Attempts: p.attempts, Err: p.last.err,
		RetryAfter: time.Duration(p.last.detail.GetRetryAfterMs()) * time.Millisecond,
	}
	if failed.Code == "" {
		failed.Code = CodeNoAnswer
	}
	switch {
	case effect == Unknown && failed.Code == codeKeyExpired:
	case effect == Unknown:
		failed.Hint = "Repeat the call with the same key; it answers once the outcome is known."
	case failed.Hint == "" && effect == NotAppliedRetryable:
		failed.Hint = "Nothing was changed; check that the cluster is up and call again."
	}
	return failed
}

// finish keeps the figures and tells the observer.
func (h *handle) finish(op operation, p *progress, began time.Time, response proto.Message, failed *Error) {
	ended := h.c.cfg.Now()
	if !op.pinned && (failed == nil || failed.Effect == NotApplied) {
		h.c.answered(h.at)
	}
	h.stats.Calls++
	h.stats.Attempts += uint64(p.attempts)
	if failed == nil {
		h.learn(op, response)
		if !op.pinned && !op.local {
			h.c.decided(h.at, p.late, p.left)
		}
		if !h.lastAck.IsZero() {
			h.stats.LongestGap = max(h.stats.LongestGap, ended.Sub(h.lastAck))
		}
		h.lastAck = ended
	}
	if h.c.cfg.Observe != nil {
		h.c.cfg.Observe(Call{
			Kind: op.kind, Request: op.request, Response: response, Err: failed,
			Node: h.at.Name, Attempts: p.attempts, Began: began, Ended: ended,
		})
	}
}

// Renew replaces the caller's token from the next attempt on, before or after
// the old one has expired.
func (h *handle) Renew(token string) { h.token = token }

// Stats reads the figures so far.
func (h *handle) Stats() Stats { return h.stats }
