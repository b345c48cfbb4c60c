package restore

import (
	"bytes"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// foreignLimits holds the limits in one related cluster, by that cluster's wallet IDs.
type foreignLimits struct {
	states map[wallet.ID]wallet.LimitState
	// ownIDs has the wallets that were opened after the two clusters parted. The value is the restored
	// cluster's wallet of the same player and currency, or zero if it has none.
	ownIDs map[wallet.ID]wallet.ID
}

func newForeignLimits() *foreignLimits {
	return &foreignLimits{map[wallet.ID]wallet.LimitState{}, map[wallet.ID]wallet.ID{}}
}

// add reads a shard of the related cluster. own is the restored cluster's shard with the same ID, or
// nil. It skips wallets that have not changed after mergedSeq, whose limits the player may have raised since.
func (f *foreignLimits) add(s, own *wallet.Shard, mergedSeq uint64) error {
	err := s.ScanWallets(func(id wallet.ID) error {
		l := s.WalletLimits(id)
		if l == (wallet.LimitState{}) {
			return nil
		}
		if v, _ := s.View(id); v.LastSeq > mergedSeq {
			f.states[id] = l
		}
		return nil
	})
	if err != nil {
		return err
	}
	return s.ScanClaims(func(c wallet.Claim) error {
		if own == nil {
			f.ownIDs[c.Wallet] = wallet.ID{}
		} else if id, _ := own.Claimed(c.Lookup); id != c.Wallet {
			f.ownIDs[c.Wallet] = id
		}
		return nil
	})
}

// keepLimits assigns a related cluster's limits to the restored wallets, and reports those that
// have no wallet there.
func (r *run) keepLimits(cluster string, f *foreignLimits) {
	lost := 0
	for id, l := range f.states {
		if ownID, differs := f.ownIDs[id]; !ownID.IsZero() {
			id = ownID
		} else if differs && hasChoices(l) && !r.hasWallet(id) { // an erased player's wallet still exists
			lost++
		}
		r.relatedLimits[id] = append(r.relatedLimits[id], l)
	}
	if lost > 0 {
		r.relatives.noteUnread("cluster %s has limits in wallets that this backup lacks (%d)", cluster, lost)
	}
}

// hasChoices reports whether a state has limits, and not only losses.
func hasChoices(l wallet.LimitState) bool { return !l.SameLimits(&wallet.LimitState{}) }

func (r *run) hasWallet(id wallet.ID) bool {
	return slices.ContainsFunc(r.shards, func(s *shard) bool {
		_, exists := s.newest.WalletBlock(id)
		return exists
	})
}

// shardByID returns nil if the restored cluster has no such shard.
func (r *run) shardByID(id uint32) *shard {
	if i := slices.IndexFunc(r.shards, func(s *shard) bool { return s.Shard == id }); i >= 0 {
		return r.shards[i]
	}
	return nil
}

// shareRelatedLimits tells a player's other wallets about the limits that came from related
// clusters. Until their next session, they would otherwise accept any limit at once (PROTOCOL 41).
func (r *run) shareRelatedLimits() error {
	owners, err := r.walletOwners()
	if err != nil {
		return err
	}
	for _, id := range slices.SortedFunc(maps.Keys(r.relatedLimits), func(a, b wallet.ID) int { return bytes.Compare(a[:], b[:]) }) {
		if !slices.ContainsFunc(r.relatedLimits[id], hasChoices) {
			continue
		}
		own, siblings := r.shardByID(owners[id.Slot()]).state.Shard.SharedLimits(id)
		for _, sibling := range siblings {
			s := r.shardByID(owners[sibling.Wallet.Slot()])
			if _, exists := s.state.Shard.WalletBlock(sibling.Wallet); !exists {
				continue
			}
			if err := r.apply(s, &wallet.SyncLimits{Meta: r.meta(), Wallet: sibling.Wallet, Siblings: []wallet.SharedLimits{own}}); err != nil {
				return err
			}
		}
	}
	return nil
}
