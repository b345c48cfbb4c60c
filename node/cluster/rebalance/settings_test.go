package rebalance_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/samplesettings"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

var byStaff = wallet.Meta{Actor: "test", Reason: "a test"}

// leaderOf waits until a shard has a leader at the newest ledger version.
func (c *cluster) leaderOf(shard uint32) (leader *consensus.Group) {
	c.Helper()
	patience.NoError(c.T, fmt.Sprint("a leader of shard ", shard), func() error {
		for _, n := range c.nodes {
			if g := n.Group(shard); g != nil && g.Leads() && g.Status().Head.Version == wallet.Version {
				leader = g
				return nil
			}
		}
		return errors.New("there is none")
	})
	return leader
}

// commit commits an operation in one shard only, like a call that was interrupted.
func (c *cluster) commit(shard uint32, step samplesettings.Step) {
	c.Helper()
	patience.NoError(c.T, "commit an operation", func() error {
		_, err := c.leaderOf(shard).Submit(c.Context(), consensus.Task{Prepare: func(_ context.Context, view func(func(*wallet.Shard))) (op wallet.Op, _ *wallet.Result, _ error) {
			view(func(sh *wallet.Shard) { op = step(sh) })
			return op, nil, nil
		}})
		return err
	})
}

func (c *cluster) commitOp(shard uint32, op wallet.Op) {
	c.Helper()
	c.commit(shard, func(sh *wallet.Shard) wallet.Op { return sh.WithNewKeys(op) })
}

func (c *cluster) commitSamples(shard uint32) {
	for _, sample := range samplesettings.All() {
		for _, step := range sample.Steps {
			c.commit(shard, step)
		}
	}
}

func (c *cluster) read(shard uint32, read func(*wallet.Shard) any) (value any) {
	c.leaderOf(shard).View(func(sh *wallet.Shard) { value = read(sh) })
	return value
}

// recoverAlone makes ap1 the only voter of a new cluster, once it has everything that is committed.
func (c *cluster) recoverAlone(shards uint32) {
	for shard := uint32(1); shard <= shards; shard++ {
		seq := c.leaderOf(shard).Status().Head.Seq
		patience.NoError(c.T, "ap1 catches up", func() error {
			if at := c.nodes["ap1"].Group(shard).Status().Head.Seq; at < seq {
				return fmt.Errorf("it is at %d of %d", at, seq)
			}
			return nil
		})
	}
	c.stop(slices.Collect(maps.Keys(c.nodes))...)
	result, err := rebuild.Recover(c.Context(), c.configs["ap1"], "next", rebuild.RecoverOptions{SegmentRecords: 16})
	if err != nil || len(result.Missing) > 0 {
		c.Fatalf("recovered %+v: %v", result, err)
	}
	c.startRecovered(shards)
}

// startRecovered starts ap1 as the only voter of the cluster next.
func (c *cluster) startRecovered(shards uint32) {
	cfg := c.configs["ap1"]
	plan := provision.Plan{Cluster: "next", Shards: 1, Nodes: []provision.Node{{Peer: cfg.Self(), Config: config.Config{Addresses: cfg.Addresses, Operators: cfg.Operators}}}}
	made, err := provision.Prepare(provision.Folder(c.TempDir()), plan, time.Now())
	c.must(err)
	next, err := config.LoadWith(made.Config("ap1"), nil)
	c.must(err)
	cfg.Cluster, cfg.Identity, cfg.Keys.Authority = next.Cluster, next.Identity, next.Keys.Authority
	c.configs["ap1"] = cfg
	c.start("ap1")
	for shard := uint32(1); shard <= shards; shard++ {
		patience.NoError(c.T, "the new epoch", func() error {
			_, err := c.leaderOf(shard).Submit(c.Context(), consensus.Propose(wallet.ID{}, &wallet.Operator{Meta: byStaff, Operator: "later"}))
			return err
		})
		if head := c.leaderOf(shard).Status().Head; head.Cluster != "next" || head.Epoch < 2 || head.Epoch != c.leaderOf(1).Status().Head.Epoch {
			c.Fatalf("shard %d is at %+v", shard, head)
		}
	}
}

func TestAddedShardGetsEverySetting(t *testing.T) {
	tier.CI(t)
	run(t, 2, func(c *cluster) {
		c.commitSamples(1)
		const players = 1100 // more than one page
		for i := range players {
			c.commitOp(1, &wallet.Block{Meta: byStaff, Lookup: wallet.Hash{byte(i), byte(i >> 8), 1}, Key: "k", Person: "ann", Blocked: wallet.BlockedPlay})
		}
		c.rebalance(&edgereelv1.RebalanceGoal{AddShards: []string{"us"}})
		c.settle()
		for _, sample := range samplesettings.All() {
			if got, want := c.read(3, sample.Read), c.read(1, sample.Read); !reflect.DeepEqual(got, want) {
				c.Errorf("%s: the added shard has %+v, want %+v", sample.Name, got, want)
			}
		}
		c.leaderOf(3).View(func(sh *wallet.Shard) {
			if game, _ := sh.BuildsOf(samplesettings.QuarantinedGame); game.Halted || !game.LiveQuarantined || game.Live.Digest != (wallet.Hash{7}) {
				c.Errorf("the quarantined module can run on the added shard: %+v", game)
			}
			if blocks, err := sh.PlayerBlocks(); len(blocks) != players+2 || err != nil {
				c.Errorf("the added shard has the blocks of %d players: %v", len(blocks), err)
			}
		})
	})
}

func TestRecoveryKeepsEverySetting(t *testing.T) {
	run(t, 2, func(c *cluster) {
		c.commitSamples(1)
		c.commit(2, func(*wallet.Shard) wallet.Op { // a shard that has games keeps to its own quarantines
			return &wallet.Catalogue{Game: "other", Digest: wallet.Hash{99}, Enabled: true, Modes: []wallet.Mode{{Name: "base", CostX100: 100}}, MinStakeMinor: 1, MaxStakeMinor: 1}
		})
		c.recoverAlone(2)
		blank := samplesettings.Shard(c.T)
		for _, sample := range samplesettings.All() {
			first, second := c.read(1, sample.Read), c.read(2, sample.Read)
			if reflect.DeepEqual(first, sample.Read(blank)) || reflect.DeepEqual(first, second) == sample.Local {
				c.Errorf("%s: shard 1 has %+v, and shard 2 has %+v", sample.Name, first, second)
			}
		}
	})
}

// All wallets are in shard 2, which lost the last change to each player's blocks.
func TestRecoverySpreadsBlocksThatOnlySomeShardsHold(t *testing.T) {
	run(t, 2, func(c *cluster) {
		directory, err := seeds.LoadDirectory(c.made.Keys().Directory, nil)
		c.must(err)
		const excluded = wallet.BlockedPlay | wallet.BlockedDeposit
		order := func(player string, number uint64, records ...wallet.BlockRecord) *wallet.Block {
			return &wallet.Block{
				Meta: byStaff, Lookup: directory.Lookup("acme", player, ""), Key: fmt.Sprint(number), Person: "ann", Number: number, Copy: new(wallet.BlockRecords(records)),
			}
		}
		wallets := map[string]wallet.ID{"unopened": {128, 1}}
		for _, player := range []string{"blocked", "unblocked", "untouched"} {
			wallets[player], err = wallet.ParseID(c.openWallet(player, "us"))
			c.must(err)
		}
		identity, key, err := directory.SealIdentity(wallets["unopened"], "unopened")
		c.must(err)
		c.commitOp(1, &wallet.Claim{
			Operator: "acme", Currency: "EUR", Wallet: wallets["unopened"], Lookup: directory.Lookup("acme", "unopened", "EUR"), Identity: identity, WrappedKey: key,
		})
		freeze := order("unblocked", 5, wallet.BlockRecord{ID: "aml", Blocked: wallet.BlockedPlay | wallet.BlockedWithdraw})
		ofWallet := *freeze
		ofWallet.Lookup, ofWallet.Wallet = wallet.Hash{}, wallets["unblocked"]
		c.commitOp(1, freeze)
		c.commitOp(2, freeze)
		c.commitOp(2, &ofWallet)
		c.commitOp(1, order("unblocked", 6))
		for _, player := range []string{"blocked", "unopened"} {
			c.commitOp(1, order(player, 7, wallet.BlockRecord{ID: "self", Blocked: excluded, SelfExclusion: true, NeedsID: true}))
		}

		c.recoverAlone(2)
		c.leaderOf(2).View(func(sh *wallet.Shard) {
			for player, want := range map[string]wallet.Blocked{"blocked": excluded, "unopened": excluded, "unblocked": 0, "untouched": 0} {
				view, exists := sh.View(wallets[player])
				blocks, err := sh.PlayerBlock(directory.Lookup("acme", player, ""))
				if !exists || view.Blocked != want || blocks.Records.Blocked(sh.Head().TimeMS) != want || err != nil {
					c.Errorf("%s: the wallet is %+v and the directory has %+v, want %d: %v", player, view, blocks, want, err)
				}
			}
		})
	})
}

// The registry gets the operator from shard 1, which has a revision that it lacks.
func TestLeadersCopyTheRegistrysSettings(t *testing.T) {
	tier.CI(t)
	run(t, 2, func(c *cluster) {
		c.commitSamples(1)
		call(c, (*client.NodeCaller).RequireTokenApprovals, &edgereelv1.RequireTokenApprovalsRequest{Reason: "policy"})
		for _, sample := range samplesettings.All() {
			if !sample.Reconciled {
				continue
			}
			patience.NoError(c.T, sample.Name, func() error {
				if got, want := c.read(2, sample.Read), c.read(1, sample.Read); !reflect.DeepEqual(got, want) {
					return fmt.Errorf("shard 2 has %+v, want %+v", got, want)
				}
				return nil
			})
		}
	})
}

func TestOpenWalletAfterItsHomeMoved(t *testing.T) {
	tier.CI(t)
	run(t, 2, func(c *cluster) {
		id := c.openWallet("ann", "us")
		c.rebalance(&edgereelv1.RebalanceGoal{Homes: []*edgereelv1.ShardHome{{Shard: 2, Region: "ap"}}})
		c.settle()
		open := func(player string) (*edgereelv1.OpenWalletResponse, error) {
			return c.client.Operator(c.token).OpenWallet(c.Context(), &edgereelv1.OpenWalletRequest{Player: player, Currency: "EUR", HomeRegion: "us"})
		}
		if res, err := open("ann"); err != nil || res.GetWallet().GetWallet() != id || res.GetHomeRegion() != "ap" {
			c.Errorf("the repeated call returned %v, want the wallet %s in ap: %v", res, id, err)
		}
		if _, err := open("ben"); client.CodeOf(err) != "unknown_region" {
			c.Errorf("a new wallet without a home: %v", err)
		}
	})
}
