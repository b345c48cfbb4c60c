package shardsim

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// The wallets use a mix of games and currencies. This varies the order in which a
// replica first sees each name, which must not affect its state.
var (
	games      = []string{"dice", "wheel", "lines"}
	currencies = []string{"EUR", "USD", "SEK", "JPY", "GBP"}
)

// Every game has these modes. modeAnte costs 1.25 times the stake, so its price is
// fractional unless the stake is a multiple of four.
const (
	modeBase = "base"
	modeAnte = "ante"
)

// onOffer returns the operation that adds a build of a game to the catalogue.
func onOffer(game string, build byte) *wallet.Catalogue {
	return &wallet.Catalogue{
		Game: game, Version: fmt.Sprint(build), Digest: wallet.Hash{9, build}, Enabled: true, MinStakeMinor: 1, MaxStakeMinor: 1000,
		Modes: []wallet.Mode{{Name: modeBase, CostX100: 100, MaxWinX: 50}, {ID: 1, Name: modeAnte, CostX100: 125, MaxWinX: 60}},
	}
}

// operatorRevision returns the operator's profile. Each revision withdraws modeAnte from
// another game, and every other one refuses the most expensive rounds.
func operatorRevision(revision byte) *wallet.Operator {
	catalogue := &wallet.OperatorCatalogue{}
	for _, currency := range slices.Sorted(slices.Values(currencies)) {
		catalogue.Bets = append(catalogue.Bets, wallet.Bets{Currency: currency, MaxRoundCostMinor: 18 * int64(revision%2)})
	}
	for _, game := range slices.Sorted(slices.Values(games)) {
		catalogue.Games = append(catalogue.Games, wallet.OfferedGame{Game: game})
	}
	catalogue.Games[int(revision)%len(games)].Modes = []string{modeBase}
	return &wallet.Operator{Operator: operator, Jurisdiction: "test", Settings: &wallet.OperatorSettings{
		Revision: uint64(revision), Catalogue: catalogue, AbandonedAfterMS: 1000 * int64(revision%3),
	}}
}

// studio is a client that acts as a game studio. It releases new builds of the games
// while rounds are still open on older builds, and changes the operator's catalogue.
type studio struct{ *client }

func (s *studio) run() {
	for build := byte(2); s.think(20); build++ {
		name := games[s.rng.IntN(len(games))]
		for shard := range s.w.c.shards() {
			// A failed release is not retried, because another build is released soon.
			m := s.w.c.members[s.rng.IntN(len(s.w.c.members))]
			if leader := s.w.c.leader(shard); leader != nil {
				m = leader
			}
			_, _ = s.w.c.submit(m, shard, consensus.Propose(wallet.ID{}, onOffer(name, build)), time.Second)
			_, _ = s.w.c.submit(m, shard, consensus.Propose(wallet.ID{}, operatorRevision(build)), time.Second)
		}
	}
}

// staleEvaluation makes a leader evaluate a game step against the wallet state of the
// previous step, as if the state had changed during a slow evaluation. The ledger must
// reject the result, so that the step is evaluated again.
type staleEvaluation struct {
	before atomic.Pointer[wallet.Basis]
	// due is set to make the next evaluation use stale state. That evaluation clears
	// it.
	due atomic.Bool
}

// basis returns the wallet state against which to evaluate a game step. Normally it
// returns its argument, the current state. If h.due is set, it returns the state of
// the previous step.
func (h *staleEvaluation) basis(now wallet.Basis) wallet.Basis {
	before := h.before.Load()
	if before == nil || !h.due.Swap(false) {
		h.before.Store(&now)
		return now
	}
	return *before
}
