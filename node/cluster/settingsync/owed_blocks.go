package settingsync

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/wallet"
)

const (
	owedPerCall   = 50
	owedWarnEvery = time.Minute
)

// DeliverOwedBlocks gives the other areas' wallets the blocks that the restore of this node's area
// has found for them. It returns when they have them, or when ctx is done. Every restored voter
// does this, and a wallet ignores what it already has.
func (s Service) DeliverOwedBlocks(ctx context.Context, dataDir string, log *slog.Logger) {
	for warnAt := time.Now().Add(owedWarnEvery); ; {
		err := s.deliverOwed(ctx, dataDir)
		if err == nil || !wait.For(ctx, reconcileEvery) {
			return
		}
		if time.Now().After(warnAt) {
			warnAt = time.Now().Add(owedWarnEvery)
			log.WarnContext(ctx, "wallets in other areas lack the blocks from this area's restore; retrying", "error", err)
		}
	}
}

func (s Service) deliverOwed(ctx context.Context, dataDir string) (errs error) {
	owed, err := shardsettings.LoadOwedBlocks(dataDir)
	if err != nil || len(owed) == 0 {
		return err
	}
	for shard, blocks := range owed {
		for page := range slices.Chunk(blocks, owedPerCall) {
			if _, err := s.ask(ctx, request{Shard: shard, Owed: page}); err != nil {
				errs = errors.Join(errs, err)
				break
			}
		}
	}
	if errs != nil {
		return errs
	}
	return shardsettings.OwedBlocks{}.Save(dataDir)
}

// adoptOwed skips a wallet that has been closed since, which takes no blocks.
func (s Service) adoptOwed(ctx context.Context, shard Shard, owed []shardsettings.OwedBlock) error {
	want := shardsettings.Settings{Wallets: map[wallet.ID]shardsettings.Wallet{}}
	shard.View(func(sh *wallet.Shard) {
		for _, o := range owed {
			if _, exists := sh.WalletBlock(o.Wallet); exists && !sh.Closed(o.Wallet) {
				want.Wallets[o.Wallet] = shardsettings.Wallet{BlockState: o.Blocks}
			}
		}
	})
	return Supply(ctx, shard, want, wallet.Meta{Actor: s.Node, Reason: "the player's area was restored"})
}
