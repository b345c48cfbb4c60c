// Package demo runs games for play money. Each demo wallet has a ledger of its own in the
// memory of a shard's leader, so it follows the rules of real play but reaches no Raft log,
// journal or statistic. A wallet that is evicted, or lost with its leader, starts again.
//
// # Concurrency
//
// A Service is safe for concurrent use. It serves one call at a time.
package demo

import (
	"container/list"
	"context"
	"io"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/node/router"
	"github.com/edgereel/edgereel/wallet"
)

// These limits apply to all the demos on a node together.
const (
	maxBytes       = 64 << 20
	maxWaiting     = 64
	callsPerSecond = 500
)

// Replica is the local replica of a real shard. Demos only read it.
type Replica interface {
	View(fn func(*wallet.Shard))
	Backlogged() bool
}

// Config configures a Service.
type Config struct {
	Node    string
	Modules rounds.Modules
	Now     func() time.Time
	Rand    io.Reader
	// DrawAlgorithm, HidesDraws, RunsAdapter and Fetch are as in leader.Config. A node frees a retired version
	// without regard to the open rounds of demos, so they need Fetch to load it again.
	DrawAlgorithm func() gamelogic.Algorithm
	HidesDraws    func(module wallet.Hash) bool
	RunsAdapter   func(game string, module wallet.Hash) (bool, error)
	Fetch         func(module wallet.Hash)
}

// Service holds a node's demo wallets.
type Service struct {
	cfg     Config
	rate    *rate.Limiter
	waiting atomic.Int64

	// turn is a lock that guards the fields below.
	turn     chan struct{}
	byWallet map[wallet.ID]*list.Element
	recent   list.List // of *ledger, most recently used first
	bytes    int
}

// New returns a Service without wallets.
func New(cfg Config) *Service {
	return &Service{cfg: cfg, rate: rate.NewLimiter(callsPerSecond, callsPerSecond), turn: make(chan struct{}, 1), byWallet: map[wallet.ID]*list.Element{}}
}

// Wrap returns a handler that serves a shard's demo calls and passes all others to next. Only
// the leader may call it.
func (s *Service) Wrap(next router.Local, replica Replica) router.Local {
	return &shard{s, next, replica}
}

type shard struct {
	demos   *Service
	next    router.Local
	replica Replica
}

func (h *shard) Serve(ctx context.Context, call leader.Call) (proto.Message, error) {
	s := h.demos
	if call.Principal.GetDemoCurrency() == "" {
		return h.next.Serve(ctx, call)
	}
	defer s.waiting.Add(-1)
	if s.waiting.Add(1) <= maxWaiting && !h.replica.Backlogged() && s.rate.AllowN(s.cfg.Now(), 1) {
		select {
		case s.turn <- struct{}{}:
			defer func() { <-s.turn }()
			return s.serve(ctx, h.replica, call)
		case <-ctx.Done():
		}
	}
	return nil, api.RefuseFor(time.Second, "rate_limited", "the cluster is too busy for demo play")
}

func (s *Service) serve(ctx context.Context, replica Replica, call leader.Call) (proto.Message, error) {
	text := call.Principal.GetWallet()
	if check, ok := call.Request.(*edgereelv1.CheckLaunchRequest); ok {
		text = check.GetWallet()
	}
	id, err := wallet.ParseID(text)
	if err != nil {
		return nil, api.Refuse("invalid", "%s", err)
	}
	l := s.take(id)
	replica.View(func(source *wallet.Shard) {
		if l == nil {
			l, err = newLedger(&s.cfg, source, id, call.Principal)
		}
		if err == nil {
			source.UpdateDemo(l.state, call.Principal.GetOperator(), call.Principal.GetGame(), l.timeMS(s.cfg.Now()))
		}
	})
	if err != nil {
		return nil, leader.APIError(err)
	}
	defer s.keep(l)
	return l.service.Serve(ctx, call)
}

// take removes a wallet's ledger from the cache and returns it, or nil.
func (s *Service) take(id wallet.ID) *ledger {
	element := s.byWallet[id]
	if element == nil {
		return nil
	}
	l := s.recent.Remove(element).(*ledger)
	delete(s.byWallet, id)
	s.bytes -= l.sizeBytes()
	return l
}

// keep caches a ledger, and evicts those that have been idle longest.
func (s *Service) keep(l *ledger) {
	if len(l.records) == 0 { // a launch URL that nobody opens costs nothing
		return
	}
	s.byWallet[l.wallet] = s.recent.PushFront(l)
	for s.bytes += l.sizeBytes(); s.bytes > maxBytes; {
		s.take(s.recent.Back().Value.(*ledger).wallet)
	}
}
