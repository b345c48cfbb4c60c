package gateway

import (
	"context"
	"math"
	"strconv"
	"sync"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

const (
	// watchTime is how long a watch waits, which is less than proxies do.
	watchTime = 20 * time.Second
	// watchEvery is the pause between two looks at this node's replica. It also bounds how
	// often a busy wallet's watch asks the leader.
	watchEvery = time.Second
	// watchFarEvery is the pause on a node without a replica, which has to ask the leader.
	watchFarEvery = 5 * time.Second
	// A watch that waits holds one of the play streams' 16,384 places for requests. Half of
	// them stay free for play, and one player gets only a few.
	mostWatches, mostWatchesOfWallet = 8192, 16
)

// watches counts those that wait. The mutex guards all and byWallet.
type watches struct {
	end   func() // closes ended
	ended chan struct{}

	mu       sync.Mutex
	all      int
	byWallet map[string]int
}

func newWatches() *watches {
	ended := make(chan struct{})
	return &watches{end: sync.OnceFunc(func() { close(ended) }), ended: ended, byWallet: map[string]int{}}
}

// enter takes a place to wait in, or says why there is none.
func (w *watches) enter(wallet string) error {
	select {
	case <-w.ended:
		return api.Refuse("draining", "this node stops") // an empty answer would bring the page back at once
	default:
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.all >= mostWatches || w.byWallet[wallet] >= mostWatchesOfWallet {
		return api.RefuseFor(watchEvery, "overloaded", "too many watches at once")
	}
	w.all++
	w.byWallet[wallet]++
	return nil
}

func (w *watches) leave(wallet string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.all--
	if w.byWallet[wallet]--; w.byWallet[wallet] == 0 {
		delete(w.byWallet, wallet)
	}
}

// EndWatches answers the watches that wait, and lets no other one wait. It is for a node that stops.
func (g *Gateway) EndWatches() { g.watches.end() }

// lobby answers LobbyService.
type lobby struct{ *Gateway }

func (l *lobby) WatchWallet(ctx context.Context, req *edgereelv1.WatchWalletRequest) (*edgereelv1.WatchWalletResponse, error) {
	trace.SpanFromContext(ctx).SetName("watch") // its waiting is no latency of the gateway
	if req.GetAfterSeq() > math.MaxInt64 {
		return nil, invalid("after_seq is no sequence of a wallet")
	}
	// A watch without a place still gets the changes that are there.
	noPlace := l.watches.enter(req.GetWallet())
	if noPlace == nil {
		defer l.watches.leave(req.GetWallet())
	}
	for began := time.Now(); time.Since(began) < watchTime && ctx.Err() == nil; {
		pause := watchEvery
		here, _ := l.stale(admitted(ctx).principal, req.GetWallet())
		if here == nil {
			pause = watchFarEvery
		}
		if here == nil || here.GetWalletSeq() > req.GetAfterSeq() {
			if res, err := l.changes(ctx, req); ctx.Err() == nil && (err != nil || len(res.GetChanges()) > 0) {
				return res, err
			}
		}
		if noPlace != nil {
			return nil, noPlace
		}
		select {
		case <-time.After(pause):
		case <-l.watches.ended:
			return &edgereelv1.WatchWalletResponse{}, nil
		case <-ctx.Done(): // a page that closes is no refusal
		}
	}
	return &edgereelv1.WatchWalletResponse{}, nil
}

// changes reads a page of the statement, without what operators note for themselves.
func (l *lobby) changes(ctx context.Context, req *edgereelv1.WatchWalletRequest) (*edgereelv1.WatchWalletResponse, error) {
	ask := &edgereelv1.GetStatementRequest{Wallet: req.GetWallet(), Limit: usualLines, Cursor: strconv.FormatUint(req.GetAfterSeq()+1, 10)}
	page, res := &edgereelv1.GetStatementResponse{}, &edgereelv1.WatchWalletResponse{}
	if err := l.route(ctx, ask, page); err != nil {
		return nil, err
	}
	if len(page.GetLines()) == 0 && page.GetPosition().GetWalletSeq() > req.GetAfterSeq()+usualLines {
		// The whole page is older than the ledger's statements: go on where they begin.
		if err := l.route(ctx, &edgereelv1.GetStatementRequest{Wallet: req.GetWallet(), Limit: usualLines}, page); err != nil {
			return nil, err
		}
	}
	for _, line := range page.GetLines() {
		res.Changes = append(res.Changes, &edgereelv1.WalletChange{
			WalletSeq: line.GetWalletSeq(), TimeMs: line.GetTimeMs(), Kind: line.GetKind(), ChangeMinor: line.GetChangeMinor(), BalanceMinor: line.GetBalanceMinor(),
		})
	}
	return res, nil
}

func (l *lobby) GetModule(_ context.Context, req *edgereelv1.GetModuleRequest) (*edgereelv1.GetModuleResponse, error) {
	if l.cfg.OpenModule == nil {
		return nil, absent("give modules out")
	}
	wasm, err := l.cfg.OpenModule(req.GetDigest())
	return &edgereelv1.GetModuleResponse{Wasm: wasm}, err
}
