package restore

import (
	"context"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// carryForward starts the new epoch, and applies what must not go back in time.
func (r *run) carryForward(ctx context.Context) error {
	blocks, err := r.newestBlocks(ctx)
	if err != nil {
		return err
	}
	if err := r.startEpoch(ctx, blocks); err != nil {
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
		unclaimed[slices.Index(r.shards, s)], err = r.carryWallets(ctx, s, claims[s.Shard])
		return err
	})
	if err != nil {
		return err
	}
	return r.listUnclaimed(unclaimed)
}

func (r *run) meta() wallet.Meta {
	return wallet.Meta{Actor: actor, Reason: "restored from the backup of " + r.cfg.Cluster}
}

// startEpoch gives all shards the same epoch and ledger version, so that a block from any
// shard is valid in all of them and ranks below the new cluster's own blocks.
func (r *run) startEpoch(ctx context.Context, blocks *newestBlocks) error {
	r.result.Epoch = blocks.epoch + 1
	var operators []wallet.Operator
	for _, s := range r.shards {
		operators = append(operators, s.newest.OperatorProfiles()...)
	}
	byToken := slices.ContainsFunc(r.shards, func(s *shard) bool { return s.newest.RequiresTokens() })
	return r.eachShard(ctx, func(ctx context.Context, s *shard) error {
		err := r.apply(s, &wallet.NewEpoch{Meta: r.meta(), Cluster: r.plan.Cluster, Epoch: r.result.Epoch})
		if err == nil {
			err = r.activate(s, blocks.version)
		}
		if err == nil && byToken && !s.state.Shard.RequiresTokens() {
			err = r.apply(s, &wallet.RequireTokens{Meta: r.meta()})
		}
		if err == nil {
			err = r.carryOperators(s, operators)
		}
		if err != nil || s.Undone == 0 {
			return err
		}
		if err := r.carryGames(s); err != nil {
			return err
		}
		return r.carryDirectory(ctx, s)
	})
}

func (r *run) activate(s *shard, version uint8) error {
	if s.state.Shard.Head().Version >= version {
		return nil
	}
	return r.apply(s, &wallet.Activate{Meta: r.meta(), Version: version})
}

// carryOperators applies the highest revision that any shard has of each profile. Among
// profiles without a revision, it prefers the shard's own newest one.
func (r *run) carryOperators(s *shard, all []wallet.Operator) error {
	for _, want := range all {
		have, known := s.state.Shard.OperatorProfile(want.Operator)
		switch own, ok := s.newest.OperatorProfile(want.Operator); {
		case want.Revision() > have.Revision():
		case ok && have.Revision() == 0:
			want = own
		case known:
			continue
		}
		have.Meta, want.Meta = r.meta(), r.meta()
		if !slices.Equal(wallet.EncodeOp(&have), wallet.EncodeOp(&want)) {
			if err := r.apply(s, &want); err != nil {
				return err
			}
		}
	}
	return nil
}

// carryGames applies the newest releases, and stops each game that was stopped or
// quarantined later. Leaders would apply the releases too, but only while they serve.
func (r *run) carryGames(s *shard) error {
	for _, game := range s.newest.Games() {
		want, _ := s.newest.BuildsOf(game.Game)
		have, _ := s.state.Shard.BuildsOf(game.Game)
		if want.RegistrySeq > have.RegistrySeq {
			err := r.apply(s, &wallet.Release{
				Meta: r.meta(), Game: want.Game, RegistrySeq: want.RegistrySeq, Enabled: want.Enabled, Live: want.Live, Canary: want.Canary,
				CanaryShareX10000: want.CanaryShareX10000, MinStakeMinor: want.MinStakeMinor, MaxStakeMinor: want.MaxStakeMinor, StakeLimits: want.StakeLimits,
			})
			if err != nil {
				return err
			}
			have, _ = s.state.Shard.BuildsOf(game.Game)
		}
		stopped := want.Halted || want.LiveQuarantined && !have.LiveQuarantined || want.CanaryQuarantined && !have.CanaryQuarantined
		if stopped && !have.Halted && !game.Digest.IsZero() {
			game.Meta, game.Enabled = r.meta(), false
			if err := r.apply(s, &game); err != nil {
				return err
			}
		}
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
