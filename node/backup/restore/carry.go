package restore

import (
	"context"
	"slices"

	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/wallet"
)

// carryForward starts the new epoch, and applies what must not go back in time.
func (r *run) carryForward(ctx context.Context) error {
	if err := r.findLostClaims(); err != nil {
		return err
	}
	blocks, err := r.newestBlocks(ctx)
	if err != nil {
		return err
	}
	r.dropUntrustedCalls()
	if err := r.startEpoch(ctx, blocks); err != nil {
		return err
	}
	if err := r.listUndone(ctx); err != nil {
		return err
	}
	if err := r.carryErasures(ctx, blocks); err != nil {
		return err
	}
	claims, err := r.readClaims(ctx, blocks.players)
	if err != nil {
		return err
	}
	unclaimed := make([][]wallet.ID, len(r.shards))
	err = r.eachShard(ctx, func(ctx context.Context, s *shard) (err error) {
		if err := r.carryPlayerBlocks(s, blocks.players); err != nil {
			return err
		}
		if unclaimed[slices.Index(r.shards, s)], err = r.carryWallets(ctx, s, claims[s.Shard]); err != nil {
			return err
		}
		return r.retryDecisions(s)
	})
	if err != nil {
		return err
	}
	if err := r.shareRelatedLimits(); err != nil {
		return err
	}
	abroad, err := r.carryAbroad(ctx, claims)
	if err != nil {
		return err
	}
	return r.listUnclaimed(append(unclaimed, abroad...))
}

func (r *run) meta() wallet.Meta {
	return wallet.Meta{Actor: actor, Reason: "restored from the backup of " + r.cfg.Cluster}
}

// startEpoch gives all shards the newest settings. They also get the same epoch and ledger
// version, so that a block from any shard is valid in all of them and ranks below the new
// cluster's own blocks.
func (r *run) startEpoch(ctx context.Context, blocks *newestBlocks) error {
	r.result.Epoch = r.nextEpoch(blocks.epoch)
	var all []shardsettings.Settings
	for _, s := range r.allShards() {
		all = append(all, shardsettings.Of(s.newest))
	}
	merged := shardsettings.Merge(all...)
	merged.Version = max(merged.Version, blocks.version, wallet.VersionOf(&wallet.UndonePayment{}))
	if slices.ContainsFunc(r.shards, func(s *shard) bool { return s.Undone > 0 || len(s.relatedCalls) > 0 }) {
		// Undone debits must be reserved before the cluster serves, also if it holds an upgrade.
		merged.Version = max(merged.Version, wallet.VersionOf(&wallet.SetLimits{Undone: true}))
	}
	return r.eachShard(ctx, func(ctx context.Context, s *shard) error {
		ended := s.state.Shard.Head()
		if err := r.apply(s, &wallet.NewEpoch{Meta: r.meta(), Cluster: r.plan.Cluster, Epoch: r.result.Epoch}); err != nil {
			return err
		}
		ops, err := shardsettings.Missing(s.state.Shard, merged.For(shardsettings.Of(s.newest)), r.meta())
		if err == nil {
			err = r.apply(s, append(ops, r.declareEpoch(ended)...)...)
		}
		if err != nil || s.Undone == 0 {
			return err
		}
		return r.carryDirectory(ctx, s)
	})
}

// declareEpoch returns the operations that record whether the restored cluster keeps running,
// and thus whether its seeds may be revealed (PROTOCOL 47).
func (r *run) declareEpoch(ended wallet.Head) []wallet.Op {
	switch {
	case r.cfg.Role == lineage.Copy || r.cfg.Rehearsal:
		return []wallet.Op{&wallet.DeclareEpoch{Meta: r.meta(), Epoch: ended.Epoch, Status: wallet.EpochCopied}}
	case r.cfg.Role == lineage.Takeover && ended.Cluster == r.cfg.Cluster:
		return []wallet.Op{&wallet.DeclareEpoch{Meta: r.meta(), Epoch: ended.Epoch, Status: wallet.EpochTakenOver}}
	}
	return nil
}

// carryDirectory makes the shard's claims equal to the newest ones. Players who registered
// later keep their wallet IDs, and erased players stay erased.
func (r *run) carryDirectory(ctx context.Context, s *shard) error {
	var erasures []wallet.Op
	err := s.state.Shard.ScanClaims(func(c wallet.Claim) error {
		if id, _ := s.newest.Claimed(c.Lookup); id != c.Wallet {
			erasures = append(erasures, &wallet.Erase{Meta: r.meta(), Wallet: c.Wallet, Lookup: c.Lookup})
		}
		return ctx.Err()
	})
	if err != nil {
		return err
	}
	s.AddedErasures = len(erasures)
	if err := r.apply(s, erasures...); err != nil {
		return err
	}
	return s.newest.ScanClaims(func(c wallet.Claim) error {
		if _, ok := s.state.Shard.Claimed(c.Lookup); ok || ctx.Err() != nil {
			return ctx.Err()
		}
		c.Meta = r.meta() // c.Person is zero, so a block does not refuse the claim
		return r.apply(s, &c)
	})
}

// carryErasures closes the wallets of erased players, whatever they held at the restored time, and
// deletes the claims that remain of them. It then adds the lost claims, which can take their place.
// It runs after listUndone, which can open such a wallet.
func (r *run) carryErasures(ctx context.Context, blocks *newestBlocks) error {
	var restored, newest []*wallet.Shard
	for _, s := range r.shards {
		restored, newest = append(restored, s.state.Shard), append(newest, s.newest)
	}
	for _, s := range r.healthy {
		newest = append(newest, s.newest)
	}
	erased := r.erasedElsewhere()
	lacking, err := shardsettings.FindErasures(restored, newest, erased...)
	if err != nil {
		return err
	}
	for _, sh := range restored {
		if err := r.eraseReasons(sh, lacking[sh].Claims, blocks); err != nil {
			return err
		}
	}
	return r.eachShard(ctx, func(_ context.Context, s *shard) error {
		want := lacking[s.state.Shard]
		s.AddedErasures += len(want.Claims)
		claims := slices.DeleteFunc(r.lostClaims[s.Shard], func(c wallet.Claim) bool { return slices.Contains(erased, c.Wallet) })
		ops, err := shardsettings.Missing(s.state.Shard, shardsettings.Settings{Erasures: want, Claims: claims}, r.meta())
		if err != nil {
			return err
		}
		return r.apply(s, ops...)
	})
}
