package restore

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/wallet"
)

// sampledPlayers is how many claims of a shard are decrypted if no player has a block.
const sampledPlayers = 1000

// claim is what a wallet's shard needs to know from the player directory.
type claim struct {
	wallet             wallet.ID
	operator, currency string
	// block is the player's block state, or nil.
	block *block
}

// readClaims returns all claims, by the shard of their wallet. Only the player's name
// connects a claim with a block, so the names are decrypted.
func (r *run) readClaims(ctx context.Context, blocks map[wallet.Hash]*block) (map[uint32][]claim, error) {
	owners, err := r.walletOwners()
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	claims := map[uint32][]claim{}
	return claims, eachOf(ctx, r.allShards(), func(ctx context.Context, s *shard) error {
		return s.state.Shard.ScanClaims(func(c wallet.Claim) error {
			found := claim{wallet: c.Wallet, operator: c.Operator, currency: c.Currency}
			if len(blocks) > 0 || s.checkedPlayers < sampledPlayers {
				if player, ok := shardsettings.PlayerOf(r.directory, &c); ok {
					found.block = blocks[player]
					s.checkedPlayers++
				} else if err := r.tolerate(fmt.Errorf("%w: the directory keys do not match all players", backup.ErrMissingKey)); err != nil {
					return err
				}
			}
			mu.Lock()
			defer mu.Unlock()
			home := owners[c.Wallet.Slot()]
			claims[home] = append(claims[home], found)
			if owner := r.shardByID(home); found.block != nil && owner != nil { // blocks list no requests before ledger version 12
				found.block.Requests = found.block.Requests.With(owner.undoneBlocks[c.Wallet]...)
			}
			return ctx.Err()
		})
	})
}

// carryWallets opens every claimed wallet that the shard lacks, and updates all wallets'
// blocks. It returns the wallets that have no claim, except for erased players' empty ones.
func (r *run) carryWallets(ctx context.Context, s *shard, claims []claim) (unclaimed []wallet.ID, err error) {
	compare := func(c claim, id wallet.ID) int { return bytes.Compare(c.wallet[:], id[:]) }
	slices.SortFunc(claims, func(a, b claim) int { return compare(a, b.wallet) })
	err = s.state.Shard.ScanWallets(func(id wallet.ID) error {
		if _, found := slices.BinarySearchFunc(claims, id, compare); !found && (!s.state.Shard.Closed(id) || holdsMoney(s.state.Shard, id)) {
			unclaimed = append(unclaimed, id)
		}
		return ctx.Err()
	})
	for i := 0; i < len(claims) && err == nil; i++ {
		if err = ctx.Err(); err == nil {
			err = r.carryClaimed(s, claims[i])
		}
	}
	for i := 0; i < len(unclaimed) && err == nil; i++ {
		if !s.state.Shard.Closed(unclaimed[i]) {
			err = r.blockUnclaimed(s, unclaimed[i])
		}
	}
	return unclaimed, err
}

func holdsMoney(sh *wallet.Shard, id wallet.ID) bool {
	v, _ := sh.View(id)
	box, _ := sh.Outbox(id)
	return v.BalanceMinor != 0 || v.HeldMinor != 0 || v.DebtMinor != 0 || len(box.Items) != 0
}

func (r *run) carryClaimed(s *shard, c claim) error {
	have, exists := s.state.Shard.WalletBlock(c.wallet)
	if !exists {
		s.AddedWallets++
		if err := r.apply(s, &wallet.OpenWallet{Meta: r.meta(), Operator: c.operator, Currency: c.currency, Wallet: c.wallet}); err != nil {
			return err
		}
	}
	if err := r.carryLimits(s, c.wallet); err != nil {
		return err
	}
	newest := have
	if s.Undone > 0 {
		newest, _ = s.newest.WalletBlock(c.wallet)
	}
	want := block{BlockState: newest, reason: "ordered before the restore"}
	if c.block != nil {
		if want.BlockState = shardsettings.WalletBlocks(newest, c.block.BlockState); want.Number > newest.Number {
			want.reason = c.block.reason
		}
	}
	return r.setBlock(s, want.ofWallet(c.wallet, have), &want)
}

// ofWallet returns the settings that give a wallet the blocks in place of have.
func (b *block) ofWallet(id wallet.ID, have wallet.BlockState) shardsettings.Settings {
	return shardsettings.Settings{Wallets: map[wallet.ID]shardsettings.Wallet{id: {BlockState: b.over(have)}}}
}

// blockUnclaimed stops play and deposits in a wallet that no player's name leads to,
// because a later self-exclusion would not reach it.
func (r *run) blockUnclaimed(s *shard, id wallet.ID) error {
	have, _ := s.state.Shard.WalletBlock(id)
	want, _ := s.newest.WalletBlock(id)
	want.Blocked |= wallet.BlockedPlay | wallet.BlockedDeposit
	source := &block{BlockState: want, reason: "the backup has no player for this wallet"}
	settings := source.ofWallet(id, have)
	settings.Version = wallet.VersionOf(&wallet.Block{})
	return r.setBlock(s, settings, source)
}
