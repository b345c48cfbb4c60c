package gateway

import (
	"context"
	"math"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// watchTime is how long a WatchWallet long poll waits for a change. It is shorter
	// than common proxy timeouts.
	watchTime = 20 * time.Second
	// watchEvery is how often WatchWallet polls the local replica. Each poll calls the
	// leader at most once, however often the wallet has changed.
	watchEvery = time.Second
	// watchFarEvery replaces watchEvery on a node without a replica. It is longer
	// because every poll from such a node goes to the leader.
	watchFarEvery = 5 * time.Second
	// These are the limits on waiting WatchWallet calls, in total and per wallet.
	// Waiting calls count towards the stream server's limit of 16,384 concurrent
	// requests. They may use half of it, which leaves the rest for game play.
	mostWatches, mostWatchesOfWallet = 8192, 16
)

// watches counts the WatchWallet calls that are waiting for a change. The mutex guards
// all and byWallet.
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

// enter registers a WatchWallet call that is about to wait. It fails if too many calls
// are waiting or the node is draining.
func (w *watches) enter(wallet string) error {
	select {
	case <-w.ended:
		return api.Refuse("draining", "this node is shutting down") // return an error, because an empty response would make the client retry immediately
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

// EndWatches makes all waiting WatchWallet calls return, and keeps new calls from
// waiting. Call it during shutdown.
func (g *Gateway) EndWatches() { g.watches.end() }

// lobby implements LobbyService.
type lobby struct{ *Gateway }

func (l *lobby) WatchWallet(ctx context.Context, req *edgereelv1.WatchWalletRequest) (*edgereelv1.WatchWalletResponse, error) {
	if req.GetAfterSeq() > math.MaxInt64 {
		return nil, invalid("after_seq is not a valid wallet sequence")
	}
	if admitted(ctx).demo {
		return &edgereelv1.WatchWalletResponse{}, l.watchDemo(ctx)
	}
	// If the call cannot be registered as a waiter, check once for existing changes
	// before returning the error.
	noPlace := l.watches.enter(req.GetWallet())
	if noPlace == nil {
		defer l.watches.leave(req.GetWallet())
	}
	// A win that is on its way to the casino gets the time of one more poll, so that the page need
	// not ask about it.
	mayHold := noPlace == nil
	for began := time.Now(); time.Since(began) < watchTime && ctx.Err() == nil; {
		pause := watchEvery
		here, _ := l.stale(admitted(ctx).principal, req.GetWallet())
		if here == nil {
			pause = watchFarEvery
		}
		if here == nil || here.GetWalletSeq() > req.GetAfterSeq() {
			res, err := l.changes(ctx, req)
			switch found := err != nil || len(res.GetChanges()) > 0; {
			case err == nil && mayHold && slices.ContainsFunc(res.GetChanges(), isBeingPaid):
				mayHold = false
				pause = watchEvery
			case found && ctx.Err() == nil:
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
		case <-ctx.Done(): // the player may have closed the page, which is not an error
		}
	}
	return &edgereelv1.WatchWalletResponse{}, nil
}

func isBeingPaid(change *edgereelv1.WalletChange) bool {
	return change.GetDelivery() == string(wallet.ItemPending)
}

// changes reads a page of the wallet's statement and omits the fields meant for
// operators.
func (l *lobby) changes(ctx context.Context, req *edgereelv1.WatchWalletRequest) (*edgereelv1.WatchWalletResponse, error) {
	ask := &edgereelv1.GetStatementRequest{Wallet: req.GetWallet(), Limit: usualLines, Cursor: strconv.FormatUint(req.GetAfterSeq()+1, 10)}
	page, res := &edgereelv1.GetStatementResponse{}, &edgereelv1.WatchWalletResponse{}
	if err := l.route(ctx, ask, page); err != nil {
		return nil, err
	}
	if len(page.GetLines()) == 0 && page.GetPosition().GetWalletSeq() > req.GetAfterSeq()+usualLines {
		// The requested operations were recorded before the ledger supported
		// statements, so continue from the first available statement line.
		if err := l.route(ctx, &edgereelv1.GetStatementRequest{Wallet: req.GetWallet(), Limit: usualLines}, page); err != nil {
			return nil, err
		}
	}
	for _, line := range page.GetLines() {
		res.Changes = append(res.Changes, &edgereelv1.WalletChange{
			WalletSeq: line.GetWalletSeq(), TimeMs: line.GetTimeMs(), Kind: line.GetKind(), ChangeMinor: line.GetChangeMinor(), BalanceMinor: line.GetBalanceMinor(),
			Jackpot: line.GetJackpot(),
		})
	}
	if page.GetSeamless() && len(page.GetLines()) > 0 {
		return res, l.showCasinoBalance(ctx, page, res.GetChanges())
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

func (l *lobby) GetRules(ctx context.Context, req *edgereelv1.GetRulesRequest) (*edgereelv1.GetRulesResponse, error) {
	switch {
	case l.cfg.Rules == nil:
		return nil, absent("serve the rules of games")
	case len(req.GetLanguage()) > maxLanguageBytes:
		return nil, invalid("language may have at most %d bytes", maxLanguageBytes)
	case req.GetPageTexts():
		return l.pageTexts(ctx, req.GetLanguage())
	}
	rules, err := l.cfg.Rules(req.GetDigest(), req.GetLanguage())
	if err == nil {
		rules, err = l.withJackpotRules(ctx, req, rules)
	}
	return &edgereelv1.GetRulesResponse{RulesJson: rules}, err
}
