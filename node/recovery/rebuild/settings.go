package rebuild

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/cluster/settingsync"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/shards/datadir"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// shareSettings gives every shard the newest settings that any of them has, because the surviving
// replicas end at different moments. It runs before the commit point, so the new cluster never
// serves a player whose block only some shards kept. It describes what it could not check.
func (cfg *Config) shareSettings(ctx context.Context, dir string, shards map[uint32]*wallet.Shard, trust *registry.Trust) (missing []string, err error) {
	var all []shardsettings.Settings
	for _, source := range cfg.Sources {
		if sh := shards[source.Group]; sh != nil {
			own := shardsettings.Of(sh)
			if own.Players, err = sh.PlayerBlocks(); err != nil {
				return nil, fmt.Errorf("read the blocks of %s: %w", source.Name, err)
			}
			all = append(all, own)
		}
	}
	merged := shardsettings.Merge(all...)
	founders, owners, err := cfg.slotOwners(dir)
	if err != nil {
		return nil, err
	}
	lost := shardsettings.LostClaims(shards, founders)
	wallets, missing, err := cfg.blockedWallets(shards, owners, lost, merged.Players, trust)
	if err != nil {
		return nil, err
	}
	if len(missing) > 0 && !cfg.AllowMissing {
		return nil, fmt.Errorf("the new cluster would lack %s: add a survivor that has them with --from, or pass --allow-missing", missing[0])
	}
	states := slices.Collect(maps.Values(shards))
	erasures, err := shardsettings.FindErasures(states, states)
	if err != nil {
		return nil, err
	}
	meta := wallet.Meta{Actor: "recovery", Reason: "copied from another shard of " + cfg.Node.Cluster}
	for _, source := range cfg.Sources {
		sh := shards[source.Group]
		if sh == nil {
			continue
		}
		want := merged.For(shardsettings.Of(sh))
		want.Wallets, want.Erasures, want.Claims = wallets[source.Group], erasures[sh], lost[source.Group]
		ops, err := shardsettings.Missing(sh, want, meta)
		if err == nil && len(ops) > 0 {
			err = cfg.supply(ctx, dir, source, want, meta)
		}
		if err != nil {
			return nil, fmt.Errorf("give %s the settings of the other shards: %w", source.Name, err)
		}
	}
	return missing, nil
}

// blockedWallets adds to players the blocks that only their wallets have. It returns the blocks that
// the wallets should have, by shard.
func (cfg *Config) blockedWallets(
	shards map[uint32]*wallet.Shard, owners []uint32, lost map[uint32][]wallet.Claim, players map[wallet.Hash]wallet.BlockState, trust *registry.Trust,
) (wallets map[uint32]map[wallet.ID]shardsettings.Wallet, missing []string, err error) {
	ofWallet := func(c *wallet.Claim) (own wallet.BlockState) {
		if home := shards[owners[c.Wallet.Slot()]]; home != nil {
			own, _ = home.WalletBlock(c.Wallet)
		}
		return own
	}
	eachClaim := func(visit func(*wallet.Claim)) (err error) {
		for id, sh := range shards {
			for i := range lost[id] {
				visit(&lost[id][i])
			}
			err = errors.Join(err, sh.ScanClaims(func(c wallet.Claim) error { visit(&c); return nil }))
		}
		return err
	}
	var everBlocked []*wallet.Claim
	err = eachClaim(func(c *wallet.Claim) {
		if ofWallet(c).Number != 0 {
			everBlocked = append(everBlocked, c)
		}
	})
	if err != nil || len(players)+len(everBlocked) == 0 {
		return nil, nil, err
	}
	const lacking = "the directory keys that connect blocked players with their wallets"
	keys, err := cfg.openKeys(cfg.Node.Data, trust)
	if err != nil {
		return nil, []string{fmt.Sprintf("%s (%v)", lacking, err)}, nil
	}
	keys.LoadMissingSecrets()
	directory := keys.View().Directory
	if directory == nil {
		return nil, []string{lacking}, nil
	}
	for _, c := range everBlocked {
		if player, ok := shardsettings.PlayerOf(directory, c); ok {
			players[player] = shardsettings.PlayerBlocks(players[player], ofWallet(c))
		}
	}
	wallets = map[uint32]map[wallet.ID]shardsettings.Wallet{}
	for id := range shards {
		wallets[id] = map[wallet.ID]shardsettings.Wallet{}
	}
	err = eachClaim(func(c *wallet.Claim) {
		player, ok := shardsettings.PlayerOf(directory, c)
		if !ok {
			missing = []string{lacking}
		}
		home := owners[c.Wallet.Slot()]
		if blocks, known := players[player]; known && shards[home] != nil {
			wallets[home][c.Wallet] = shardsettings.Wallet{BlockState: shardsettings.WalletBlocks(ofWallet(c), blocks), Operator: c.Operator, Currency: c.Currency}
		}
	})
	return wallets, missing, err
}

// slotOwners returns the founding shard of each slot, and the shard that stores its wallets. It uses
// the founding shards that the data directory has recorded, because the configuration may omit a lost one.
func (cfg *Config) slotOwners(dir string) (founders, owners []uint32, _ error) {
	founding, err := datadir.FoundingShards(&cfg.Node)
	if err != nil {
		return nil, nil, err
	}
	recorded, err := placement.ReadCache(dir)
	if err != nil {
		return nil, nil, err
	}
	if founders, err = placement.WalletOwners(founding, nil); err != nil || recorded == nil {
		return founders, founders, err
	}
	owners, err = placement.WalletOwners(founding, recorded.Serving())
	return founders, owners, err
}

// supply starts one shard of the new cluster and commits the settings that it lacks.
func (cfg *Config) supply(ctx context.Context, dir string, s Source, want shardsettings.Settings, meta wallet.Meta) (err error) {
	store, err := cfg.openStore(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	t, err := newTrial(cfg, store, dir, func(log storage.GroupLog) storage.GroupLog { return log })
	if err != nil {
		return err
	}
	r, err := t.replay(ctx, s)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	// The leader runs this task only after it has started the new epoch, which can raise the
	// ledger version.
	_, err = r.Group.Submit(ctx, consensus.Task{Prepare: func(context.Context, func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) {
		return nil, &wallet.Result{Effect: wallet.Applied}, nil
	}})
	if err != nil {
		return err
	}
	return settingsync.Supply(ctx, r.Group, want, meta)
}
