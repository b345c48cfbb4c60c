package restore

import (
	"cmp"
	"context"
	"slices"

	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/wallet"
)

// The shards' backups end at different moments, and the other areas have kept all that a restored
// one has lost. This file takes from the wallets what their player directory lacks (PROTOCOL 63).

func (r *run) findLostClaims() error {
	keys, newest := r.newest.Keys, map[uint32]*wallet.Shard{}
	founders, err := placement.WalletOwners(slices.DeleteFunc(slices.Clone(keys.Shards), keys.IsAdded), nil)
	if err != nil {
		return err
	}
	for _, s := range r.allShards() {
		newest[s.Shard] = s.newest
	}
	r.lostClaims = shardsettings.LostClaims(newest, founders)
	return nil
}

// adoptWalletBlocks gives the restored directory the blocks that only the players' wallets still have.
func (r *run) adoptWalletBlocks(ctx context.Context, blocks *newestBlocks) error {
	if r.directory == nil { // a verification has no keys, and only reads the states
		return nil
	}
	owners, err := r.shardsBySlot()
	adopt := func(c wallet.Claim) error {
		own, _ := owners[c.Wallet.Slot()].newest.WalletBlock(c.Wallet)
		if own.Number == 0 {
			return ctx.Err()
		}
		if player, ok := shardsettings.PlayerOf(r.directory, &c); ok { // readClaims reports the others
			known := cmp.Or(blocks.players[player], &block{reason: "ordered before the restore"})
			known.BlockState, blocks.players[player] = shardsettings.PlayerBlocks(known.BlockState, own), known
		}
		return ctx.Err()
	}
	for i := 0; i < len(r.shards) && err == nil; i++ {
		err = r.shards[i].newest.ScanClaims(adopt)
		for _, c := range r.lostClaims[r.shards[i].Shard] {
			err = cmp.Or(err, adopt(c))
		}
	}
	return err
}
