package restore

import (
	"fmt"
	"slices"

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
		want.KeepLosses(&have)
	}
	for _, other := range r.relatedLimits[id] {
		want.Tighten(&other)
	}
	sync := &wallet.SyncLimits{Meta: r.meta(), Wallet: id, Siblings: undoneSiblings(s, id)}
	var ops []wallet.Op
	switch {
	case want == have:
	case want.SameLimits(&have) && s.state.Shard.Head().Version >= wallet.VersionOf(sync):
		sync.Restored = &want // the statement shows only a change of limits
	default:
		ops = append(ops, &wallet.SetLimits{Meta: r.meta(), Wallet: id, Key: r.newKey(s), Restored: &want})
	}
	if sync.Restored != nil || len(sync.Siblings) != 0 {
		ops = append(ops, sync)
	}
	return r.apply(s, ops...)
}

// undoneSiblings returns what a wallet learned about the player's other wallets after the
// restore point.
func undoneSiblings(s *shard, id wallet.ID) (undone []wallet.SharedLimits) {
	_, have := s.state.Shard.SharedLimits(id)
	_, newest := s.newest.SharedLimits(id)
	for _, sibling := range newest {
		if !slices.Contains(have, sibling) {
			undone = append(undone, wallet.SharedLimits{Sibling: sibling})
		}
	}
	return undone
}

func (r *run) newKey(s *shard) string {
	return fmt.Sprintf("restore-%d-%d", r.result.Epoch, s.state.Shard.Head().Seq)
}
