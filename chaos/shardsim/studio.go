package shardsim

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// Wallets use different games and currencies, so that replicas encounter these names
// in many different orders.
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

// studio releases new builds while rounds are open on older ones.
type studio struct{ *client }

func (s *studio) run() {
	for build := byte(2); s.think(20); build++ {
		name := games[s.rng.IntN(len(games))]
		for shard := range s.w.c.shards() {
			// Failures are ignored, because another build follows soon.
			m := s.w.c.members[s.rng.IntN(len(s.w.c.members))]
			if leader := s.w.c.leader(shard); leader != nil {
				m = leader
			}
			_, _ = s.w.c.submit(m, shard, consensus.Propose(wallet.ID{}, onOffer(name, build)), time.Second)
		}
	}
}

// staleEvaluation makes a leader propose a step with the previous step's basis, as if
// the state had changed during a slow evaluation. The ledger must reject the proposal
// so that the step is evaluated again.
type staleEvaluation struct {
	before atomic.Pointer[wallet.Basis]
	// due makes the next evaluation stale, which clears the flag.
	due atomic.Bool
}

// basis returns the basis to evaluate a step on: now, or the previous one if due is
// set.
func (h *staleEvaluation) basis(now wallet.Basis) wallet.Basis {
	before := h.before.Load()
	if before == nil || !h.due.Swap(false) {
		h.before.Store(&now)
		return now
	}
	return *before
}
