// Package router delivers a call to the leader of its shard, either locally or over
// the mesh. It does not interpret the call.
//
// While the shard has no leader or is changing leaders, the router retries the same
// request until it times out. If any attempt may have taken effect, the call's effect
// stays unknown until the shard returns a definite result for its idempotency key.
// A node that is cut off from the shard's area does not wait, and names the shard's voters.
//
// # Concurrency
//
// A Router is safe for concurrent use and needs no Close.
package router

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/trace"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/transport"
)

// Method is the name of the mesh RPC that forwards a client's call to a shard's
// leader.
const Method = "forward"

// Backoff and timeouts for routing.
const (
	firstPause     = 10 * time.Millisecond
	longestPause   = 100 * time.Millisecond
	attemptTimeout = 750 * time.Millisecond
	callTimeout    = 5 * time.Second
	// attemptRoundTrips extends an attempt for the call, its commit and a retransmission.
	attemptRoundTrips = 3
	// fanOutRoundTrips lets a call that waits for other shards finish its second attempt.
	fanOutRoundTrips = 15
)

// Local handles calls for a shard of which this node has a replica.
type Local interface {
	// Serve handles a call if this node is the leader, and otherwise returns an error
	// that names the leader.
	Serve(ctx context.Context, call leader.Call) (proto.Message, error)
}

// Replica knows who leads a shard.
type Replica interface {
	// Leader returns the leader known to this node, or "".
	Leader() string
}

// Caller reaches other nodes.
type Caller interface {
	// Call sends an RPC to a node. Its errors have the type *transport.CallError.
	Call(ctx context.Context, node, method string, body []byte) ([]byte, error)
}

// Config configures a Router.
type Config struct {
	Node   string
	Slots  *SlotMap
	Mesh   Caller
	Logger *slog.Logger
	// Tracer makes the span of a forwarded call on the node that serves it.
	Tracer trace.Tracer
	// Hint returns a shard's leader according to gossip, or "".
	Hint func(shard uint32) string
	// Voters returns a shard's current voters, healthiest first. If nil, the
	// configured voters are used.
	Voters func(shard uint32, configured []string) []string
	// Votes reports whether this node's replica of a shard is a voter. Any other replica may
	// never hear of a leader, so the router does not wait for it. If nil, all are voters.
	Votes func(shard uint32) bool
	// Seamless reports whether an operator keeps its players' balances. It may be nil.
	Seamless func(operator string) bool
	// RTT returns the round trip to a node, if it is known. It may be nil.
	RTT func(node string) (time.Duration, bool)
	// CutOff returns a shard's area and voters if this node is cut off from that area. It may be nil.
	CutOff func(shard uint32) (area string, voters []string)
}

// Router routes calls. The mutex guards shards.
type Router struct {
	cfg   Config
	slots atomic.Pointer[SlotMap]

	mu     sync.Mutex
	shards map[uint32]*state
}

// state is what the router knows of one shard.
type state struct {
	local   Local
	replica Replica
	// leaderCtx is canceled and replaced when the leader changes, which aborts calls
	// to the old leader. It is a context so that attempts can use context.AfterFunc,
	// which needs no waiting goroutine.
	leaderCtx context.Context
	end       context.CancelFunc
	// answered is the last node that responded as the shard's leader. The router needs
	// it only if this node has no replica to ask who leads.
	answered finding
	// pollers is a semaphore, and served is closed and replaced when a poller gets a result.
	// See backoff.
	pollers, served chan struct{}
}

func newState() *state {
	st := &state{pollers: make(chan struct{}, maxPollers), served: make(chan struct{})}
	st.leaderCtx, st.end = context.WithCancel(context.Background())
	return st
}

// New returns a Router. Use Attach to register this node's replicas with it.
func New(cfg Config) *Router {
	r := &Router{cfg: cfg, shards: map[uint32]*state{}}
	r.slots.Store(cfg.Slots)
	for _, s := range cfg.Slots.Shards() {
		r.shards[s.ID] = newState()
	}
	return r
}

// Slots returns the map wallets are routed by.
func (r *Router) Slots() *SlotMap { return r.slots.Load() }

// Attach registers this node's replica of a shard.
func (r *Router) Attach(shard uint32, local Local, replica Replica) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if st := r.shards[shard]; st != nil {
		st.local, st.replica = local, replica
	}
}

// LeaderChanged wakes the calls that wait for the old leader.
func (r *Router) LeaderChanged(shard uint32) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if st := r.shards[shard]; st != nil {
		st.end() // the AfterFunc callbacks run in their own goroutines
		st.leaderCtx, st.end = context.WithCancel(context.Background())
	}
}

// target picks the node for the next attempt. hint is the leader named by the previous
// response.
func (r *Router) target(shard Shard, hint string, s *search) (node string, local Local, leaderCtx context.Context) {
	r.mu.Lock()
	st := r.shards[shard.ID]
	local, leaderCtx = st.local, st.leaderCtx
	replica, answered := st.replica, st.answered
	r.mu.Unlock()
	switch {
	case replica == nil, replica.Leader() == "" && r.cfg.Votes != nil && !r.cfg.Votes(shard.ID):
		return s.next(r.candidates(shard, hint, answered, s)), local, leaderCtx
	case hint != "":
		return hint, local, leaderCtx
	}
	return replica.Leader(), local, leaderCtx
}

// Call sends a call to the leader of a shard and stores the response in res.
func (r *Router) Call(ctx context.Context, shard Shard, procedure string, call leader.Call, res proto.Message) error {
	timeout := callTimeout
	if leader.FansOut(procedure) {
		timeout = min(max(timeout, fanOutRoundTrips*r.farthestRTT(shard)), 2*callTimeout)
	}
	ctx, release := wait.AtMost(ctx, timeout)
	defer release()
	var unknown error
	var search search
	hint, retry := "", backoff{router: r, shard: shard.ID, pause: firstPause}
	defer retry.end(ctx)
	for {
		if err := r.redirect(shard.ID, unknown != nil); err != nil {
			return err
		}
		node, local, leaderCtx := r.target(shard, hint, &search)
		err := r.attempt(ctx, node, local, leaderCtx, r.timeoutOf(shard, procedure, unknown != nil), shard, procedure, call, res)
		if search.used() {
			r.heard(shard.ID, node, err, &search)
		}
		if err == nil {
			if unknown != nil {
				leader.MarkResent(res)
			}
			return nil
		}
		detail := api.DetailOf(err)
		if detail.GetEffect() == edgereelv1.Effect_EFFECT_NOT_APPLIED {
			return worst(err, unknown)
		}
		if !api.Transient(detail.GetCode()) {
			return worst(err, unknown)
		}
		if detail.GetEffect() == edgereelv1.Effect_EFFECT_UNKNOWN {
			unknown = err
			if mutantDoubleSettlement {
				call = mutantAnew(call)
			}
		}
		hint = meshcall.Leader(err)
		if hint == node {
			hint = ""
		}
		if !retry.wait(ctx, leaderCtx) {
			return worst(err, unknown)
		}
	}
}

// worst picks the error to return after several attempts. The first argument is the
// last attempt's error. The second is the error of an attempt with an unknown outcome,
// or nil if there was no such attempt.
//
// An unknown outcome normally takes precedence, because a rejected retry does not
// prove that the earlier attempt failed. A pending jackpot is an unknown outcome that names its cause.
func worst(err, unknown error) error {
	if unknown == nil || errors.Is(err, unknown) || api.DetailOf(err).GetCode() == string(leader.CodeJackpotPending) {
		return err
	}
	if d := api.DetailOf(err); api.Final(d.GetCode()) || api.Decided(d.GetCode()) && d.GetEffect() == edgereelv1.Effect_EFFECT_UNKNOWN {
		return err // this result is definite for the idempotency key
	}
	return unknown
}

// timeoutOf returns how long one attempt may take. A journal search can be slow, and a retry
// would only restart it. The same holds for the few calls that do wait for other shards.
func (r *Router) timeoutOf(shard Shard, procedure string, isRetry bool) time.Duration {
	if leader.Searches(procedure) || isRetry && leader.FansOut(procedure) {
		return callTimeout
	}
	if isRetry || leader.FansOut(procedure) {
		return max(attemptTimeout, attemptRoundTrips*r.farthestRTT(shard))
	}
	return attemptTimeout
}

// farthestRTT returns the longest round trip to a shard's voters. Its leader can be near, and yet
// far from its quorum.
func (r *Router) farthestRTT(shard Shard) (farthest time.Duration) {
	if r.cfg.RTT != nil {
		for _, voter := range shard.Voters {
			rtt, _ := r.cfg.RTT(voter)
			farthest = max(farthest, rtt)
		}
	}
	return farthest
}

func (r *Router) attempt(ctx context.Context, node string, local Local, leaderCtx context.Context, timeout time.Duration, shard Shard, procedure string, call leader.Call, res proto.Message) error {
	switch {
	case node == "" && (mutantStaleRead || mutantFalseRefusal):
		return mutantLeaderless(ctx, local, call, res)
	case node == "":
		return unreachable("the shard has no leader now")
	case node == r.cfg.Node && local != nil:
		answer, err := local.Serve(ctx, call)
		if err != nil {
			return err
		}
		proto.Merge(res, answer)
		return nil
	}
	if r.cfg.Seamless != nil && leader.CallsCasino(procedure) && r.cfg.Seamless(call.Principal.GetOperator()) {
		timeout = callTimeout // a slow wallet must not turn a refusal into an unknown outcome
	}
	if r.cfg.RTT != nil {
		rtt, _ := r.cfg.RTT(node)
		timeout += attemptRoundTrips * rtt
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	defer context.AfterFunc(leaderCtx, cancel)()
	if local == nil && r.cfg.CutOff != nil {
		defer r.cancelWhenCutOff(ctx, shard.ID, cancel)()
	}
	return r.forward(ctx, node, shard, procedure, call, res)
}

func (r *Router) forward(ctx context.Context, node string, shard Shard, procedure string, call leader.Call, res proto.Message) error {
	head := &edgereelv1.Forwarded{
		Procedure: procedure, Principal: call.Principal, Shard: shard.ID, UnlessDecided: call.UnlessDecided, SlotMap: r.cfg.Slots.checksum,
		Credentials: call.Credentials,
	}
	err := meshcall.Call(ctx, r.cfg.Mesh, node, Method, head, call.Request, res)
	if meshcall.Answered(err) {
		return err
	}
	if failed, ok := errors.AsType[*transport.CallError](err); ok && failed.NotExecuted() {
		return unreachable(fmt.Sprintf("node %s was not reached", node))
	}
	return r.unresolved(ctx, node, err)
}
