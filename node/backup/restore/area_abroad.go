package restore

import (
	"cmp"
	"context"
	"slices"

	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/wallet"
)

// This file protects the players whose wallets and directory entries are on both sides of a restored
// area's border. The other areas have kept what the restored one has lost, and the reverse can be
// true of a call that the loss interrupted.

func (r *run) shardsBySlot() ([]*shard, error) {
	owners, err := r.walletOwners()
	byID, bySlot := map[uint32]*shard{}, make([]*shard, len(owners))
	for _, s := range r.allShards() {
		byID[s.Shard] = s
	}
	for slot, id := range owners {
		bySlot[slot] = byID[id]
	}
	return bySlot, err
}

// carryAbroad notes the blocks that the other areas' wallets lack, and gives the restored wallets
// their limits. For each of those areas' shards, it returns the wallets that have lost their player.
func (r *run) carryAbroad(ctx context.Context, claims map[uint32][]claim) (unclaimed [][]wallet.ID, _ error) {
	if r.area == nil {
		return nil, nil
	}
	owners, err := r.shardsBySlot()
	if err != nil {
		return nil, err
	}
	r.owed = shardsettings.OwedBlocks{}
	found := map[wallet.ID]bool{}
	for _, s := range r.healthy {
		claimed, foreign := r.oweClaimed(s, claims[s.Shard]), r.foreignOperators(s)
		var lost []wallet.ID
		err := s.newest.ScanWallets(func(id wallet.ID) error {
			if !claimed[id] && !s.newest.Closed(id) {
				if v, _ := s.newest.View(id); !foreign[v.Operator] {
					found[id] = true
				}
			}
			// The shards' backups end at different moments, so a new wallet can seem to lack its claim once.
			if found[id] && r.area.unclaimed[id] {
				want, _ := s.newest.WalletBlock(id)
				want.Blocked |= wallet.BlockedPlay | wallet.BlockedDeposit
				lost, r.owed[s.Shard] = append(lost, id), append(r.owed[s.Shard], shardsettings.OwedBlock{Wallet: id, Blocks: want})
			}
			return cmp.Or(r.shareLimits(s, id, owners), ctx.Err())
		})
		if err != nil {
			return nil, err
		}
		unclaimed = append(unclaimed, lost)
	}
	r.area.unclaimed = found
	slices.Sort(r.result.LostLimits)
	return unclaimed, nil
}

// oweClaimed notes the wallets of a healthy shard that lack their players' blocks, and returns all claimed ones.
func (r *run) oweClaimed(s *shard, claims []claim) map[wallet.ID]bool {
	claimed := map[wallet.ID]bool{}
	for _, c := range claims {
		if claimed[c.wallet] = true; c.block == nil {
			continue
		}
		have, exists := s.newest.WalletBlock(c.wallet)
		want := shardsettings.WalletBlocks(have, c.block.BlockState)
		if differs := want.Blocked != have.Blocked || !slices.Equal(want.Records, have.Records); exists && differs {
			r.owed[s.Shard] = append(r.owed[s.Shard], shardsettings.OwedBlock{Wallet: c.wallet, Blocks: want})
		}
	}
	return claimed
}

// foreignOperators returns those whose player directory is in another area.
func (r *run) foreignOperators(s *shard) map[string]bool {
	foreign := map[string]bool{}
	for _, profile := range s.newest.OperatorProfiles() {
		foreign[profile.Operator] = profile.Area() != nil && !slices.ContainsFunc(profile.Area().Shards, r.restores)
	}
	return foreign
}

// shareLimits gives a healthy wallet's restored siblings what it knows of the player's limits (PROTOCOL 41).
func (r *run) shareLimits(from *shard, id wallet.ID, owners []*shard) error {
	own, siblings := from.newest.SharedLimits(id)
	own.StartedMS, own.PlayedMS = 0, 0 // the first session asks for these
	for _, sibling := range siblings {
		s := owners[sibling.Wallet.Slot()]
		if _, exists := s.newest.WalletBlock(sibling.Wallet); !r.restores(s.Shard) || !exists || s.newest.Closed(sibling.Wallet) {
			continue
		}
		sync := &wallet.SyncLimits{Meta: r.meta(), Wallet: sibling.Wallet, Siblings: []wallet.SharedLimits{own}}
		for _, other := range siblings {
			if other != sibling {
				sync.Siblings = append(sync.Siblings, wallet.SharedLimits{Sibling: other})
			}
		}
		if err := cmp.Or(r.replaceLostLimit(s, sibling), r.apply(s, sync)); err != nil {
			return err
		}
	}
	return nil
}

// replaceLostLimit gives a wallet the strictest loss limit if a sibling knows that it had one after a
// change that is lost. Wallets do not tell each other the amounts, so any other could be too high.
func (r *run) replaceLostLimit(s *shard, known wallet.Sibling) error {
	isLost := known.LimitedUntilMS != 0 && known.Number > wallet.OrderNumber(s.endedEpoch, s.ShardSeq)
	if !isLost || slices.Contains(r.result.LostLimits, known.Wallet.String()) {
		return nil
	}
	r.result.LostLimits = append(r.result.LostLimits, known.Wallet.String())
	return r.apply(s, &wallet.SetLimits{
		Meta: wallet.Meta{Actor: actor, Reason: "the restore has lost the amount of this limit"}, Wallet: known.Wallet, Key: r.newKey(s),
		Currency: known.Currency, Changes: []wallet.LimitChange{{Kind: known.Period, Value: 1}},
	})
}
