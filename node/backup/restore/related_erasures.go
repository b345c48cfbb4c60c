package restore

import (
	"maps"
	"slices"

	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/wallet"
)

// noteErasures collects the wallets that a related cluster's shard has closed or unlinked. own is
// the restored cluster's shard with the same ID, or nil.
func (r *run) noteErasures(cluster string, s, own *wallet.Shard) error {
	note := func(id wallet.ID, erased bool) {
		if erased {
			r.relatedErasures[cluster] = append(r.relatedErasures[cluster], id)
		}
	}
	err := s.ScanWallets(func(id wallet.ID) error { note(id, s.Closed(id)); return nil })
	if err != nil || own == nil {
		return err
	}
	return own.ScanClaims(func(c wallet.Claim) error { note(c.Wallet, s.Unlinked(c.Wallet)); return nil })
}

// erasedElsewhere returns the wallets that the restored cluster's successors have erased. It reports
// the erasures of other clusters instead, because one that was only a test cannot be taken back.
func (r *run) erasedElsewhere() (erased []wallet.ID) {
	for _, cluster := range slices.Sorted(maps.Keys(r.relatedErasures)) {
		if r.succeeds(cluster) {
			erased = append(erased, r.relatedErasures[cluster]...)
			continue
		}
		open := map[wallet.ID]bool{}
		for _, id := range r.relatedErasures[cluster] {
			if r.hasWallet(id) && !slices.ContainsFunc(r.shards, func(s *shard) bool { return s.newest.Closed(id) }) {
				open[id] = true
			}
		}
		if len(open) > 0 {
			r.relatives.noteUnread("cluster %s ran alongside this one without taking over, and has erased wallets that stay open here (%d)", cluster, len(open))
		}
	}
	return erased
}

// succeeds reports whether a cluster has served the restored one's players after it: it was a
// takeover, or it was restored from a backup of this cluster or a successor that ends there.
func (r *run) succeeds(cluster string) bool {
	tree := r.relatives.tree
	for seen := map[string]bool{}; cluster != r.cfg.Cluster; cluster = tree.Of(cluster).Parent {
		parent := tree.Of(cluster).Parent
		switch {
		case seen[cluster] || slices.Contains(r.relatives.earlier, cluster):
			return false
		case tree.WasTakeover(cluster):
			return true
		case parent == "" || exceeds(r.read[parent], tree.Of(cluster).Merged[parent]):
			return false
		}
		seen[cluster] = true
	}
	return true
}

// eraseReasons removes the reasons from the blocks of the players whose claims a shard is about to lose.
func (r *run) eraseReasons(s *wallet.Shard, claims []wallet.Erase, blocks *newestBlocks) error {
	if len(claims) == 0 {
		return nil
	}
	erased := map[wallet.Hash]bool{}
	for _, c := range claims {
		erased[c.Lookup] = true
	}
	return s.ScanClaims(func(c wallet.Claim) error {
		if erased[c.Lookup] {
			if player, ok := shardsettings.PlayerOf(r.directory, &c); ok && blocks.players[player] != nil {
				blocks.players[player].eraseReasons()
			}
		}
		return nil
	})
}

// eraseReasons does what wallet.EraseReasons does.
func (b *block) eraseReasons() {
	if b.Blocked == 0 && !slices.ContainsFunc(b.Records, func(r wallet.BlockRecord) bool { return r.Reason != "" }) {
		return
	}
	b.Records, b.Blocked, b.Number = b.All(wallet.BlockOrigin{}), 0, b.Number+1
	for i := range b.Records {
		b.Records[i].Reason = ""
	}
	b.reason = wallet.ErasedReason
}
