package node_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
)

func otherDirectory(t *testing.T) string {
	t.Helper()
	directory, err := seeds.NewDirectory(rand.Reader)
	must(t, err)
	path := filepath.Join(t.TempDir(), "directory.json")
	must(t, directory.Save(path))
	return path
}

// A data folder refuses what would hide its wallets, also after a recovery. The way out that
// the refusal names works.
func TestPlacement_IsKept(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		l := newLoner(t)
		added, renamed, rekeyed := l.cfg, l.cfg, l.cfg
		added.Shards = append(slices.Clone(l.cfg.Shards), config.Shard{ID: 2, Home: l.cfg.Region, Voters: []string{l.cfg.Node}})
		renamed.Shards = []config.Shard{{ID: 7, Home: l.cfg.Region, Voters: []string{l.cfg.Node}}}
		rekeyed.Keys.Directory = otherDirectory(t)
		file := filepath.Join(l.cfg.Data, "placement.json")
		refuses := func(cfg config.Config, says string) {
			t.Helper()
			n, _, err := l.start(t, cfg)
			if err == nil {
				must(t, n.Close())
			}
			if err == nil || !strings.Contains(err.Error(), says) || !strings.Contains(err.Error(), "remove "+file) {
				t.Errorf("the start says %v, want %q", err, says)
			}
		}
		starts := func(cfg config.Config) {
			t.Helper()
			n, _, err := l.start(t, cfg)
			must(t, err)
			must(t, n.Close())
		}
		refuses(added, "shards: the ids are [1 2], but the data directory was created with [1]")
		refuses(renamed, "shards: the ids are [7]")
		refuses(rekeyed, "keys.directory: the data directory was created with another key")
		starts(l.cfg)

		must(t, os.Remove(file))
		starts(rekeyed)
		refuses(l.cfg, "keys.directory: the data directory was created with another key")
		rewrite(t, file, func(b []byte) []byte { return []byte(strings.Replace(string(b), "[1]", "[3]", 1)) })
		starts(l.cfg) // damage is no reason to refuse

		before, err := os.ReadFile(file)
		must(t, err)
		_, err = rebuild.Recover(t.Context(), l.cfg, "test-2", rebuild.RecoverOptions{})
		must(t, err)
		if after, err := os.ReadFile(file); err != nil || string(after) != string(before) {
			t.Errorf("the recovered folder has %q, %v; the old one had %q", after, err, before)
		}
	})
}

// A start that is refused leaves a damaged folder as it is. The node would otherwise
// prepare its return for the wrong shards.
func TestPlacement_RefusedStartOnDamagedFolder(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		l := &loner{layout: newLayout(t, nil)}
		cfg := l.configs[0]
		n, _, err := l.start(t, cfg)
		must(t, err)
		must(t, n.Close())
		rewrite(t, filepath.Join(cfg.Data, "node.db"), func(b []byte) []byte {
			return append(make([]byte, 2*os.Getpagesize()), b[2*os.Getpagesize():]...)
		})
		files := func() (all []string) {
			must(t, filepath.Walk(cfg.Data, func(path string, info fs.FileInfo, err error) error {
				if err == nil {
					all = append(all, fmt.Sprintln(path, info.Size(), info.ModTime()))
				}
				return err
			}))
			return all
		}
		before := files()
		cfg.Shards = cfg.Shards[:2]
		_, _, err = l.start(t, cfg)
		if _, unusable := errors.AsType[*config.Problem](err); !unusable {
			t.Errorf("the start says %v, and blames no key of node.yaml", err)
		}
		if after := files(); !slices.Equal(after, before) {
			t.Errorf("the folder had\n%s\nand has\n%s", before, after)
		}
	})
}

// The folder of another cluster is refused as such. The advice to take that cluster's key,
// or to remove its placement.json, would be wrong.
func TestPlacement_FolderOfAnotherCluster(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		l := newLoner(t)
		cfg := l.cfg
		cfg.Cluster, cfg.Keys.Directory = "other", otherDirectory(t)
		n, _, err := l.start(t, cfg)
		if err == nil {
			must(t, n.Close())
		}
		if !errors.Is(err, storage.ErrForeignCluster) {
			t.Errorf("the start says %v", err)
		}
	})
}

// A first start that fails before the node has a voice fixes no placement.
func TestPlacement_FailedFirstStart(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		l := &loner{layout: newLayout(t, nil)}
		bad := l.configs[0]
		bad.Shards, bad.Identity.Cert = bad.Shards[:2], bad.Identity.Cert+".missing"
		if _, _, err := l.start(t, bad); err == nil {
			t.Fatal("the node started without a certificate")
		}
		n, _, err := l.start(t, l.configs[0])
		must(t, err)
		must(t, n.Close())
	})
}

// Players get their own wallets through a misconfigured edge, because a voter does the
// lookup (PROTOCOL 34).
func TestPlacement_EdgeThatDiffers(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		c := newCluster(t)
		var players []player
		for i := range 24 {
			players = append(players, c.newPlayer(t, fmt.Sprint("p", i), regions()[i%3], 1000))
		}
		for name, spoil := range map[string]func(*config.Config){
			"fewer-shards": func(cfg *config.Config) { cfg.Shards = cfg.Shards[:2] },
			"another-key":  func(cfg *config.Config) { cfg.Keys.Directory = otherDirectory(t) },
		} {
			edge := c.startEdge(t, name, spoil)
			ops := edgereelv1connect.NewOperatorServiceClient(c.client(edge, c.operator))
			for _, p := range players {
				got := poll.Value(t, "an answer", patience, func(ctx context.Context) (*edgereelv1.OpenWalletResponse, error) {
					return ops.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{Player: p.name, Currency: "EUR", HomeRegion: "eu-west"})
				}).GetWallet()
				if got.GetWallet() != p.wallet || got.GetBalanceMinor() != 1000 {
					t.Errorf("with %s, %s gets %v in place of wallet %s", name, p.name, got, p.wallet)
				}
			}
		}
	})
}

// An edge that lacks a shard would look for wallets in the wrong shards, so leaders reject
// the calls that it routes. A voter carries out a block, which therefore reaches every shard.
func TestPlacement_EdgeThatLacksAShard(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		c := newCluster(t)
		right := edgereelv1connect.NewOperatorServiceClient(c.client(0, c.operator))
		edge := c.startEdge(t, "fewer-shards", func(cfg *config.Config) { cfg.Shards = cfg.Shards[:2] })
		wrong := edgereelv1connect.NewOperatorServiceClient(c.client(edge, c.operator))
		// answer waits until the edge has reached a leader.
		answer := func(call func(context.Context) error) (err error) {
			poll.Value(t, "an answer", patience, func(ctx context.Context) (any, error) {
				if err = call(ctx); api.Transient(api.DetailOf(err).GetCode()) {
					return nil, err
				}
				return nil, nil
			})
			return err
		}
		for _, region := range regions() {
			p := c.newPlayer(t, "in-"+region, region, 1000)
			deposit := &edgereelv1.DepositRequest{Wallet: p.wallet, TransactionId: "twice", AmountMinor: 5, Currency: "EUR"}
			poll.Value(t, "a deposit", patience, func(ctx context.Context) (*edgereelv1.CashResponse, error) { return right.Deposit(ctx, deposit) })

			err := answer(func(ctx context.Context) error { _, err := wrong.Deposit(ctx, deposit); return err })
			if d := api.DetailOf(err); d.GetCode() != "not_here" || d.GetEffect() != edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE {
				t.Errorf("the repeat of a deposit in %s is told %v (%v)", region, err, d)
			}
			blocked := poll.Value(t, "a block", patience, func(ctx context.Context) (*edgereelv1.BlockPlayerResponse, error) {
				return wrong.BlockPlayer(ctx, &edgereelv1.BlockPlayerRequest{Player: p.name, Key: "case-" + p.name, Person: "ann", Reason: "asked for a break"})
			}).GetWallets()
			if len(blocked) != 1 || blocked[0].GetWallet().GetWallet() != p.wallet || blocked[0].GetBlock() == nil {
				t.Errorf("a block in %s reached %v", region, blocked)
			}
		}
	})
}

// startEdge adds an edge with a configuration of its own, and gives its number.
func (c *cluster) startEdge(t *testing.T, name string, change func(*config.Config)) int {
	t.Helper()
	cfg, addresses, files := c.configs[0], freeAddrs(t, 3), t.TempDir()
	cfg.Node, cfg.Roles, cfg.Data = name, []config.Role{config.RoleEdge}, filepath.Join(files, "data")
	cfg.Addresses = config.Addresses{Mesh: addresses[0], Public: addresses[1], Admin: addresses[2]}
	cfg.Peers = append(slices.Clone(cfg.Peers), config.Peer{Node: name, Region: cfg.Region, Mesh: addresses[0], Public: addresses[1]})
	l := &loner{layout: c.layout}
	l.reissue(t, &cfg, c.authority, transport.Identity{Cluster: cluster1, Region: cfg.Region, Node: name, Role: transport.RoleNode}, time.Hour)
	change(&cfg)
	must(t, cfg.Validate())
	n, _, err := l.start(t, cfg)
	must(t, err)
	t.Cleanup(func() { must(t, n.Close()) })
	c.configs = append(c.configs, cfg)
	return len(c.configs) - 1
}
