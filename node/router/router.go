// Package router brings a call to the leader of its shard: on this node, or
// over the mesh on another.
//
// It promises that a call is repeated with the same body while the shard has no
// leader or changes it, until its time is up, and that an error's effect is
// never better than what the attempts before it allow: once an attempt may have
// taken effect, only an answer of the key itself is final. It does not know
// what a call means.
//
// # Concurrency
//
// A Router is safe for concurrent use; it starts no goroutine of its own.
package router

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"go.opentelemetry.io/otel/trace"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/internal/forward"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/transport"
)

// Method is the mesh call that carries a forwarded call.
const Method = "forward"

// Times of routing.
const (
	firstPause     = 10 * time.Millisecond
	longestPause   = 100 * time.Millisecond
	attemptTimeout = 750 * time.Millisecond
	callTimeout    = 5 * time.Second
)

// Local answers calls of shards this node has a replica of.
type Local interface {
	// Serve answers as the leader of the shard, or says who leads.
	Serve(ctx context.Context, call leader.Call) (proto.Message, error)
}

// Replica knows who leads a shard.
type Replica interface {
	// Leader gives the leader this node knows, "" for none.
	Leader() string
}

// Caller reaches other nodes.
type Caller interface {
	// Call asks a node; its errors are *transport.CallError.
	Call(ctx context.Context, node, method string, body []byte) ([]byte, error)
}

// Config is what a router is made of.
type Config struct {
	Node   string
	Slots  *SlotMap
	Mesh   Caller
	Logger *slog.Logger
	// Tracer makes the span of a forwarded call on the node that serves it.
	Tracer trace.Tracer
	// Hint gives the leader of a shard as gossip knows it, "" for none.
	Hint func(shard uint32) string
	// Voters lists who votes in a shard now, the healthiest first; nil leaves it at those
	// configured.
	Voters func(shard uint32, configured []string) []string
}

// Router routes calls. The mutex guards shards.
type Router struct {
	cfg Config

	mu     sync.Mutex
	shards map[uint32]*state
}

// state is what the router knows of one shard.
type state struct {
	local   Local
	replica Replica
	// reign ends and is replaced when the leader changes, so that a call to the
	// old one is given up at once. It is a context because attempts hang their
	// own end on it: that costs no goroutine.
	reign context.Context
	end   context.CancelFunc
	// answered is who answered last, where this node has no replica.
	answered finding
}

func newState() *state {
	st := &state{}
	st.reign, st.end = context.WithCancel(context.Background())
	return st
}

// New makes a router that knows no replica yet.
func New(cfg Config) *Router {
	r := &Router{cfg: cfg, shards: map[uint32]*state{}}
	for _, s := range cfg.Slots.Shards() {
		r.shards[s.ID] = newState()
	}
	return r
}

// Slots is the map wallets are routed by.
func (r *Router) Slots() *SlotMap { return r.cfg.Slots }

// Attach tells the router of this node's replica of a shard.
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
		st.end() // attempts are told in goroutines of their own
		st.reign, st.end = context.WithCancel(context.Background())
	}
}

// target picks the node to ask. hint is whom the last attempt was told to ask.
func (r *Router) target(shard Shard, hint string, s *search) (node string, local Local, reign context.Context) {
	r.mu.Lock()
	st := r.shards[shard.ID]
	local, reign = st.local, st.reign
	replica, answered := st.replica, st.answered
	r.mu.Unlock()
	switch {
	case replica == nil:
		return s.next(r.candidates(shard, hint, answered, s)), local, reign
	case hint != "":
		return hint, local, reign
	}
	return replica.Leader(), local, reign
}

// Call brings a call to the leader of a shard and its answer back into res.
func (r *Router) Call(ctx context.Context, shard Shard, procedure string, call leader.Call, res proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var unknown error
	var search search
	hint, pause := "", firstPause
	for {
		node, local, reign := r.target(shard, hint, &search)
		err := r.attempt(ctx, node, local, reign, shard, procedure, call, res)
		if search.used() {
			r.heard(shard.ID, node, err, &search)
		}
		if err == nil {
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
		hint = forward.Leader(err)
		if hint == node {
			hint = ""
		}
		select {
		case <-ctx.Done():
			return worst(err, unknown)
		case <-reign.Done():
		case <-time.After(pause):
			pause = min(2*pause, longestPause)
		}
	}
}

// worst keeps an effect honest: a refusal after an attempt whose effect is
// unknown does not settle that attempt.
func worst(err, unknown error) error {
	if unknown == nil || errors.Is(err, unknown) {
		return err
	}
	if d := api.DetailOf(err); api.Final(d.GetCode()) || api.Decided(d.GetCode()) && d.GetEffect() == edgereelv1.Effect_EFFECT_UNKNOWN {
		return err // the key itself has answered
	}
	return unknown
}

func (r *Router) attempt(ctx context.Context, node string, local Local, reign context.Context, shard Shard, procedure string, call leader.Call, res proto.Message) error {
	switch {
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
	timeout := attemptTimeout
	if leader.Searches(procedure) {
		// Reading a journal takes as long as it is; asking again only begins anew.
		timeout = callTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	defer context.AfterFunc(reign, cancel)()
	return r.forward(ctx, node, shard, procedure, call, res)
}

func (r *Router) forward(ctx context.Context, node string, shard Shard, procedure string, call leader.Call, res proto.Message) error {
	head := &edgereelv1.Forwarded{
		Procedure: procedure, Principal: call.Principal, Shard: shard.ID, UnlessDecided: call.UnlessDecided, SlotMap: r.cfg.Slots.checksum,
	}
	err := forward.Call(ctx, r.cfg.Mesh, node, Method, head, call.Request, res)
	if forward.Answered(err) {
		return err
	}
	if failed, ok := errors.AsType[*transport.CallError](err); ok && failed.NotExecuted() {
		return unreachable(fmt.Sprintf("node %s was not reached", node))
	}
	return r.unresolved(ctx, node, err)
}
