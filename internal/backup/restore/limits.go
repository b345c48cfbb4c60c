package restore

import (
	"fmt"

	"github.com/edgereel/edgereel/wallet"
)

// carryLimits gives a wallet its newest limits. Neither an undone loss nor an undone win
// makes room under them.
func (r *run) carryLimits(s *shard, id wallet.ID) error {
	if s.Undone == 0 && r.relatedLimits[id] == nil {
		return nil
	}
	have, want := s.state.Shard.WalletLimits(id), s.newest.WalletLimits(id)
	if want != have {
		want.Tighten(&wallet.LimitState{LossMinor: have.LossMinor, CountedMS: have.CountedMS})
	}
	for _, other := range r.relatedLimits[id] {
		want.Tighten(&other)
	}
	if want == have {
		return nil
	}
	return r.apply(s, &wallet.SetLimits{Meta: r.meta(), Wallet: id, Key: r.newKey(s), Restored: &want})
}

// addRelatedLimits reads the limits in a shard of another cluster with the same wallets. It skips
// wallets that have not changed after mergedSeq, whose limits the player may have raised since.
func (r *run) addRelatedLimits(s *wallet.Shard, mergedSeq uint64) error {
	return s.ScanWallets(func(id wallet.ID) error {
		l := s.WalletLimits(id)
		if l == (wallet.LimitState{}) {
			return nil
		}
		if v, _ := s.View(id); v.LastSeq > mergedSeq {
			r.relatedLimits[id] = append(r.relatedLimits[id], l)
		}
		return nil
	})
}

func (r *run) newKey(s *shard) string {
	return fmt.Sprintf("restore-%d-%d", r.result.Epoch, s.state.Shard.Head().Seq)
}
