package gateway

import (
	"context"
	"math"
	"strconv"
	"time"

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
)

// lobby answers LobbyService.
type lobby struct{ *Gateway }

func (l *lobby) WatchWallet(ctx context.Context, req *edgereelv1.WatchWalletRequest) (*edgereelv1.WatchWalletResponse, error) {
	if req.GetAfterSeq() > math.MaxInt64 {
		return nil, invalid("after_seq is no sequence of a wallet")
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
		select {
		case <-time.After(pause):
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
