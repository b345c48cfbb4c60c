package client

import (
	"cmp"
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/stall"
)

const (
	// maxAttemptTime is the upper limit of the per-attempt timeout.
	maxAttemptTime = 3 * time.Second
	// firstPause and maxPause are the initial and maximum backoff between attempts.
	firstPause = 20 * time.Millisecond
	maxPause   = 250 * time.Millisecond
	// maxOldPause is what maxPause grows to, as a quarter of the call's age.
	maxOldPause = time.Second
	// maxRefusals is the number of consecutive rejections after which a call tries
	// another node.
	maxRefusals = 3
)

// Call describes a finished call. It is passed to Config.Observe.
type Call struct {
	// Kind names the operation, such as "play", "open_session" or "deposit".
	Kind string
	// Request was sent unchanged in every attempt. Response is nil after an
	// error.
	Request, Response proto.Message
	// Err is nil for an acknowledged call.
	Err *Error
	// Node is the last node used. Attempts counts the attempts on all nodes.
	Node     string
	Attempts int
	// Began and Ended are the start and end of the whole call on the client's clock.
	Began, Ended time.Time
}

// Stats holds the counters of one Player, Operator or NodeCaller.
type Stats struct {
	Calls, Attempts uint64
	// Streamed counts the attempts that got their response over a long-lived QUIC
	// stream (package transport/play) instead of HTTP.
	Streamed uint64
	// Failovers counts moves to another node because of a failure.
	Failovers uint64
	// LongestGap is the longest time between two acknowledgements.
	LongestGap time.Duration
}

// repeatKey is the context key set by AfterUnknown.
type repeatKey struct{}

// AfterUnknown returns a context for retrying a call whose outcome was unknown. The
// earlier call's attempts can still commit. The retry therefore reports "not applied"
// only for a rejection that also rules out those attempts, such as a closed session.
func AfterUnknown(ctx context.Context) context.Context {
	return context.WithValue(ctx, repeatKey{}, true)
}

// operation holds the parameters that all attempts of a call share.
type operation struct {
	kind    string
	request proto.Message
	// send makes one attempt.
	send func(ctx context.Context, n *node) (proto.Message, error)
	// lookUp fetches the result of a request that is so old that the shard no longer
	// caches its result for retries. It may be nil.
	lookUp func(ctx context.Context, n *node) (proto.Message, error)
	// read marks a call that cannot move money. It is set by run.
	read bool
	// local marks a call that a node can serve even when it is cut off from the
	// cluster.
	local bool
	// yields applies when an attempt is rejected while an earlier attempt may still
	// commit. If it is set, the call returns an unknown outcome instead of retrying.
	// Session sets it, because closing the session keeps the earlier attempt from
	// committing.
	yields bool
	// pinned disables failover to other nodes. once disables retries.
	pinned, once bool
	// chained marks a call that commits in several shards in turn, which can take a dozen round
	// trips between regions. Its attempts stay open longer, but are hedged as usual.
	chained bool
	// timeout overrides the per-attempt timeout for calls that are inherently slow.
	timeout time.Duration
}

// withTimeout limits a call or an attempt. The response to a read can be large, so its time
// starts again while that arrives.
func (op operation) withTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	if op.read {
		return stall.WithTimeout(ctx, timeout)
	}
	return context.WithTimeout(ctx, timeout)
}

// progress tracks the state of one call across its attempts.
type progress struct {
	attempts int
	// uncertain is set once an attempt has ended with an unknown outcome and may
	// therefore commit at any later time.
	uncertain bool
	// inFlight holds the attempts that have not ended. They too may commit.
	inFlight []*flight
	began    time.Time
	refusals int       // consecutive rejections from the current node
	since    time.Time // when the current node was first tried
	silences int       // attempts without a response, on all nodes
	visited  map[*node]bool
	stayed   bool // stayed on the current node because the others seem to be down
	// left lists the nodes that the call gave up on. late is set if the last of them
	// returned the response after all.
	left []int
	late bool
	last failure
	// cause is the latest rejection other than a plain not_here, which only points to other nodes.
	cause failure
	// directed names the nodes to try first, because the others are cut off from the data.
	// redirects counts the responses that named such nodes. strangers holds the latest one's names
	// if the client has no node with any of them.
	directed, strangers []string
	redirects           int
}

// unsure reports whether an earlier attempt may still commit.
func (p *progress) unsure() bool { return p.uncertain || len(p.inFlight) > 0 }

// waitsFor reports whether an attempt is in flight on n.
func (p *progress) waitsFor(n *node) bool {
	return slices.ContainsFunc(p.inFlight, func(f *flight) bool { return f.at == n })
}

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

// run retries the same request until its outcome is known or the time budget is spent.
func (h *handle) run(ctx context.Context, op operation) (proto.Message, error) {
	op.read = api.AccessOf(op.request) == api.Reads
	began := h.c.cfg.Now()
	ctx, cancel := op.withTimeout(ctx, max(h.c.cfg.Budget, op.timeout))
	defer cancel()
	h.c.wake(began)
	r := h.newRoute()
	r.settle(op)
	p := &progress{uncertain: ctx.Value(repeatKey{}) != nil, began: began, since: began}
	response, failed := attempts(ctx, r, op, p)
	r.finish(op, p, began, response, failed)
	if failed != nil {
		return nil, failed
	}
	return response, nil
}

// resolve handles the failure in p.last. It returns nil twice if the call should be retried.
func (r *route) resolve(ctx context.Context, op operation, p *progress) (proto.Message, *Error) {
	if isForgotten(p.last.detail.GetCode()) && p.last.effect == Unknown {
		return nil, p.fail(Unknown) // no node remembers the result any more
	}
	if p.last.detail.GetCode() == codeAlreadyDecided && !op.read {
		if op.lookUp == nil {
			return nil, p.fail(Unknown)
		}
		p.uncertain = true // the result exists but is not known yet
		p.attempts++
		lookingUp, cancel := context.WithTimeout(ctx, r.attemptTime(p))
		response, failed := r.c.send(lookingUp, r.at, &attempt{token: r.currentToken(), isPlayer: r.isPlayer}, op.lookUp, &r.stats)
		cancel()
		if failed == nil {
			return response, nil
		}
		p.last = *failed
		if p.last.effect == NotApplied && p.last.detail.GetCode() == codeUnknownStep {
			return nil, p.fail(NotApplied) // the session was closed before it played this step
		}
	}
	if failed := r.judge(op, p); failed != nil || !op.once && !r.c.closed.Load() {
		return nil, failed
	}
	return nil, p.giveUp(ctx, op)
}

// judge handles a failed attempt. It returns an error if the call should end.
// Otherwise it selects the node for the next attempt and returns nil.
func (r *route) judge(op operation, p *progress) *Error {
	code := p.last.detail.GetCode()
	if p.last.effect == NotApplied && !op.pinned {
		r.c.refused(r.at, p.blamed(r.at))
	}
	switch {
	case p.last.effect == NotApplied && (op.read || !p.unsure() || api.Final(code)):
		return p.fail(NotApplied)
	case p.last.effect == NotApplied && api.Decided(code):
		return p.fail(Unknown) // an earlier attempt may have committed, and retrying will not tell
	case p.last.effect == NotApplied && op.yields:
		failed := p.fail(Unknown)
		failed.refused = true
		return failed
	}
	if p.last.silent {
		p.silences++
		p.leave(r.at)
		r.c.suspect(r.at)
		r.move(op, p)
		return nil
	}
	p.refusals++
	if code != codeNotHere || p.last.redirects() {
		p.cause = p.last
	}
	switch {
	case p.last.redirects():
		p.directed, p.strangers = r.c.namesIn(p.last)
		p.redirects++
		r.move(op, p)
	case code == codeTooFast, code == CodeJackpotPending, code == CodeJackpotBusy: // every node would respond alike
		p.refusals, p.since = 0, r.c.cfg.Now().Add(time.Duration(p.last.detail.GetRetryAfterMs())*time.Millisecond)
	case (code == codeOverloaded || code == codeRateLimited) && p.last.detail.GetRetryAfterMs() > 0:
		// The node is healthy and asks the caller to slow down. If that persists, the load
		// may be local to it, so try another node, but do not count a failure.
		p.since = r.c.cfg.Now()
		if p.refusals >= maxRefusals {
			failovers := r.stats.Failovers
			r.move(op, p)
			r.stats.Failovers = failovers
		}
	case code == codeDraining || code == codeOverloaded || code == codeNotHere:
		r.move(op, p)
	case p.refusals >= maxRefusals || r.c.cfg.Now().Sub(p.since) >= r.c.cfg.AttemptTimeout:
		p.leave(r.at)
		r.move(op, p)
	}
	return nil
}

func (p *progress) leave(n *node) {
	if !slices.Contains(p.left, n.index) {
		p.left = append(p.left, n.index)
	}
}

// send makes one attempt on n and returns the response or the classified failure.
func (c *Client) send(ctx context.Context, n *node, a *attempt, call func(context.Context, *node) (proto.Message, error), stats *Stats) (proto.Message, *failure) {
	began := c.cfg.Now()
	c.used.Store(began.UnixNano()) // keeps the standby connection open during a long call
	response, err := call(context.WithValue(ctx, attemptKey{}, a), n)
	if a.streamed.Load() {
		stats.Streamed++
	}
	if err == nil {
		c.took(n, began, a.streamed.Load())
		return response, nil
	}
	if refused := a.refused.Load(); refused != nil {
		err = notAdmitted(refused.Err)
	}
	failed := classify(err)
	if failed.unasked && failed.detail.GetCode() == codeOverloaded {
		c.suspect(n) // later calls start at a node that has a place for this client
	}
	if failed.silent && a.sure.Load() {
		failed.effect = NotAppliedRetryable
	}
	return nil, &failed
}

// settle selects the node on which a call starts. It keeps the current node if
// failover is disabled or a round is open and the node seems to be up. Otherwise it picks
// the client's preferred node. If the shard's leader is about as near, it picks the leader,
// which saves forwarding the request.
func (r *route) settle(op operation) {
	if op.pinned {
		return
	}
	if !r.isPlayer {
		if likely := r.c.likelyLeaders(walletOf(op)); len(likely) > 0 {
			r.leads = likely[0]
		}
	}
	if !r.inRound.Load() || r.at == nil {
		if r.at = r.onDetour(op); r.at == nil {
			r.at = r.c.choose(r.leads)
		}
	}
	r.at = cmp.Or(r.c.substitute(r.at), r.at)
}

// learn records the shard leader named in a response.
func (r *route) learn(op operation, response proto.Message) {
	decided, ok := response.(interface{ GetPosition() *edgereelv1.Position })
	if !ok || op.read || op.pinned {
		return
	}
	name := decided.GetPosition().GetNode()
	if r.leads == nil || r.leads.Name != name {
		r.leads = r.c.named(name)
	}
	if !r.isPlayer {
		r.c.noteLeader(walletOf(op), r.leads)
	}
	if r.detour.isFor(op) && !slices.Contains(r.detour.nodes, name) {
		r.detour = nil // the leader has moved
	}
}

// move switches to the best node that this call has not tried, and starts over once it
// has tried them all. It prefers the nodes to which the call was directed, and skips those that
// have an attempt in flight.
//
// If all remaining nodes have been reported down, the call first stays on the current
// node for one more try. After that it tries the remaining nodes anyway, because the
// reports may be forged or out of date.
func (r *route) move(op operation, p *progress) {
	p.refusals, p.since = 0, r.c.cfg.Now()
	if op.pinned || len(r.c.nodes) == 1 {
		return
	}
	untried := func(n *node) bool { return n != r.at && !p.visited[n] && !p.waitsFor(n) }
	if p.visited == nil || !slices.ContainsFunc(r.c.nodes, untried) {
		p.visited = map[*node]bool{}
	}
	p.visited[r.at] = true
	gone := func(n *node) bool {
		return r.c.cfg.Now().Sub(time.Unix(0, n.goneAt.Load())) < r.c.cfg.SuspectTime || r.c.substitute(n) != nil
	}
	if p.last.silent && p.directed == nil {
		p.directed = r.leadersElsewhere(op)
	}
	next := r.bestOf(p.directed, func(n *node) bool { return untried(n) && !gone(n) })
	for _, i := range r.c.failoverOrder(p.last.silent) {
		if n := r.c.nodes[i]; untried(n) && (next == nil || gone(next) && !gone(n)) {
			next = n
		}
	}
	if next == nil {
		return
	}
	if p.stayed = !p.stayed && gone(next) && !gone(r.at) && !p.waitsFor(r.at); p.stayed {
		return
	}
	r.at = next
	r.stats.Failovers++
}

// pause returns the delay before the next attempt, with exponential backoff and jitter. There
// is none after an unresponsive or draining node while other nodes remain to be tried, nor after
// the first redirect, nor while the call searches for the nodes that a redirect means.
func (r *route) pause(p *progress) time.Duration {
	if p.last.redirects() && (p.redirects == 1 || p.strangers != nil && p.redirects < len(r.c.nodes)) {
		return 0
	}
	if p.last.silent && p.silences < len(r.c.nodes) || p.last.unasked && p.attempts < len(r.c.nodes) {
		return 0
	}
	limit := min(firstPause<<min(p.attempts-1, 6), max(maxPause, r.c.cfg.Now().Sub(p.began)/4), maxOldPause)
	asked := time.Duration(p.last.detail.GetRetryAfterMs()) * time.Millisecond
	if p.last.detail.GetCode() == codeTooFast {
		return max(limit/2, asked) // each wallet has its own cycle
	}
	// The node's delay gets jitter too, or the callers that it refused together would
	// return together.
	return max(limit/2, asked) + jitter(max(limit/2, asked/4))
}

// giveUp returns the error for a call that was canceled or ran out of time or
// attempts.
func (p *progress) giveUp(ctx context.Context, op operation) *Error {
	if p.last.err == nil {
		p.last = classify(context.Cause(ctx)) // nothing was sent
	}
	explainsSilence := p.cause.redirects() || namesUnreachablePart(p.cause.detail.GetCode())
	if p.last.detail.GetCode() == codeNotHere && p.cause.err != nil || p.last.silent && explainsSilence {
		p.last = p.cause
	}
	effect := NotAppliedRetryable
	if p.unsure() && !op.read {
		effect = Unknown
	}
	return p.fail(effect)
}

// namesUnreachablePart reports whether a node has said that it cannot reach a part of the cluster.
// That explains more than the silence of the nodes in that part.
func namesUnreachablePart(code string) bool {
	return code == "unreachable" || code == "shards_left" || code == "registry_unavailable" || code == "registry_undecided"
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
	case effect == Unknown && isForgotten(failed.Code):
	case effect == Unknown:
		failed.Hint = "Retry the call with the same idempotency key until its outcome is known."
	case failed.Hint == "" && effect == NotAppliedRetryable:
		failed.Hint = "Nothing was changed; check that the cluster is up and call again."
	}
	return failed
}

// finish updates statistics and node health, and calls Config.Observe.
func (r *route) finish(op operation, p *progress, began time.Time, response proto.Message, failed *Error) {
	ended := r.c.cfg.Now()
	if !op.pinned && (failed == nil || failed.Effect == NotApplied) {
		r.servedBy(r.at)
		r.noteDetour(op, p)
	}
	r.stats.Calls, r.stats.Attempts = 1, uint64(p.attempts)
	if failed == nil {
		r.learn(op, response)
		if !op.pinned && !op.local {
			r.c.decided(r.at, p.late, p.blamed(r.at))
		}
		r.acked = ended
	}
	r.end()
	if r.c.cfg.Observe != nil {
		r.c.cfg.Observe(Call{
			Kind: op.kind, Request: op.request, Response: response, Err: failed,
			Node: r.at.Name, Attempts: p.attempts, Began: began, Ended: ended,
		})
	}
}
