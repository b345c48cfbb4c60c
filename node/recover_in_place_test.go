package node_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// withCopiedData returns cfg with a copy of its data directory.
func withCopiedData(t *testing.T, cfg config.Config) config.Config {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "data")
	must(t, os.CopyFS(dir, os.DirFS(cfg.Data)))
	cfg.Data = dir
	return cfg
}

// checkRecoveryRefused expects an error that contains reason, and no leftover files.
func checkRecoveryRefused(t *testing.T, cfg config.Config, opts rebuild.RecoverOptions, reason string) {
	t.Helper()
	before, err := filepath.Glob(filepath.Join(cfg.Data, "*"))
	must(t, err)
	if r, err := rebuild.Recover(t.Context(), cfg, "test-2", opts); err == nil || r.Kept != "" || !strings.Contains(err.Error(), reason) {
		t.Fatalf("got %+v, %v; want an error with %q", r, err, reason)
	}
	if after, _ := filepath.Glob(filepath.Join(cfg.Data, "*")); !slices.Equal(before, after) {
		t.Errorf("the directory had %q and now has %q", before, after)
	}
}

// checkLostSegmentReported corrupts the oldest segment of shard 2 in copies of the data.
func checkLostSegmentReported(t *testing.T, intact config.Config) {
	t.Helper()
	for _, tc := range []struct{ started, otherSurvivor bool }{{false, false}, {true, false}, {false, true}} {
		cfg, opts := withCopiedData(t, intact), rebuild.RecoverOptions{SegmentRecords: 32, AllowMissing: true}
		dir := filepath.Join(cfg.Data, "journal", "00000002")
		if tc.otherSurvivor {
			opts.From = []string{withCopiedData(t, intact).Data}
		}
		rewrite(t, filepath.Join(dir, "00000000000000000001.seg"), flip(func(b []byte) int { return len(b) - 10 }))
		if tc.started { // a start of the node sets the segment aside
			journal, err := journal.Open(journal.Config{Dir: dir, Shard: 2, SegmentRecords: 32, SetAside: true})
			must(t, err)
			must(t, journal.Close())
		}
		r, err := rebuild.Recover(t.Context(), cfg, "test-2", opts)
		must(t, err)
		if reported := strings.Contains(fmt.Sprint(r.Missing), "sequences 1 to 32 of shard 2"); reported == tc.otherSurvivor || r.Groups[1].LostFromSeq <= max(32, r.Groups[1].ShardSeq) {
			t.Errorf("%+v: recovered %+v", tc, r)
		}
	}
}

func statFile(t *testing.T, path string) os.FileInfo {
	t.Helper()
	info, err := os.Stat(path)
	must(t, err)
	return info
}

// dropLastEntries shortens a stopped replica's log, and leaves its journal as it is.
func dropLastEntries(t *testing.T, cfg config.Config, shard uint32, entries uint64) {
	t.Helper()
	store, err := storage.Open(storage.Config{Dir: cfg.Data, Cluster: cfg.Cluster, Node: cfg.Node})
	must(t, err)
	log := storage.Synchronous(store.Group(shard))
	last, err := log.LastIndex()
	must(t, err)
	must(t, log.DeleteRange(last-entries+1, last))
	must(t, store.Close())
}

// One survivor is ahead in shard 1 and the other in shard 2. In shard 3 both journals are
// ahead of the logs, as in a copy of a running node.
func TestRecover_TwoSurvivorsAndHotCopy(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		const deposits = 70
		c := newClusterWith(t, func(cfg *config.Config) { cfg.Raft = config.Raft{} })
		ops := edgereelv1connect.NewOperatorServiceClient(c.client(2, c.operator))
		var wallets []string
		var depositSeqs [3][]uint64
		for i, region := range regions() {
			wallets = append(wallets, c.newPlayer(t, region, region, 0).wallet)
			for n := range deposits {
				res := poll.Value(t, "deposit", patience, func(ctx context.Context) (*edgereelv1.CashResponse, error) {
					return ops.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: wallets[i], TransactionId: fmt.Sprint(region, n), AmountMinor: 1, Currency: "EUR"})
				})
				depositSeqs[i] = append(depositSeqs[i], res.GetPosition().GetShardSeq())
			}
		}
		for survivor := range 2 {
			poll.Value(t, "the survivor has all deposits", patience, func(ctx context.Context) (any, error) {
				res, err := c.audit(survivor).GetShards(ctx, &edgereelv1.GetShardsRequest{})
				for _, s := range res.GetShards() {
					if s.GetShardSeq() < depositSeqs[s.GetShard()-1][deposits-1] {
						err = fmt.Errorf("shard %d is behind", s.GetShard())
					}
				}
				return nil, err
			})
		}
		for _, n := range c.nodes {
			must(t, n.Close())
		}
		cfg, other := c.configs[0], c.configs[1]
		dropLastEntries(t, other, 1, 40)
		dropLastEntries(t, cfg, 2, 40)
		dropLastEntries(t, cfg, 3, 50)
		dropLastEntries(t, other, 3, 50)
		before, err := rebuild.Remains(cfg, rebuild.RecoverOptions{SegmentRecords: 32})
		must(t, err)

		// Only the other survivor has the game modules.
		must(t, os.RemoveAll(filepath.Join(cfg.Data, "blobs")))
		alone, err := rebuild.Recover(t.Context(), withCopiedData(t, cfg), "test-2", rebuild.RecoverOptions{SegmentRecords: 32})
		if err != nil || !slices.Contains(alone.Missing, "the module of comet-spins 1.0.0") {
			t.Fatalf("a single survivor reports %q as missing: %v", alone.Missing, err)
		}
		withoutBlobs := withCopiedData(t, other)
		must(t, os.RemoveAll(filepath.Join(withoutBlobs.Data, "blobs")))
		checkRecoveryRefused(t, cfg, rebuild.RecoverOptions{From: []string{withoutBlobs.Data}, SegmentRecords: 32}, "the module of comet-spins")
		r, err := rebuild.Recover(t.Context(), cfg, "test-2", rebuild.RecoverOptions{From: []string{other.Data}, SegmentRecords: 32})
		must(t, err)
		if g := r.Groups; g[0].Node != cfg.Node || g[1].Node != other.Node || g[1].LostFromSeq <= g[1].ShardSeq || g[2].LostFromSeq > g[2].ShardSeq {
			t.Errorf("recovered %+v", g)
		}
		if segment := "journal/00000002/00000000000000000001.seg"; !os.SameFile(statFile(t, filepath.Join(cfg.Data, segment)), statFile(t, filepath.Join(r.Kept, segment))) {
			t.Error("a segment that this node had was taken from the other survivor")
		}

		c.become("test-2")
		c.start(0)
		ops = edgereelv1connect.NewOperatorServiceClient(c.client(0, c.operator))
		survived, _ := slices.BinarySearch(depositSeqs[2], r.Groups[2].LostFromSeq)
		for i, want := range []int{deposits, deposits, survived} {
			res := poll.Value(t, "read the wallet", patience, func(ctx context.Context) (*edgereelv1.OperatorGetWalletResponse, error) {
				return ops.GetWallet(ctx, &edgereelv1.OperatorGetWalletRequest{Wallet: wallets[i]})
			})
			if got := res.GetWallet().GetBalanceMinor(); got != int64(want) || res.GetPosition().GetEpoch() != 2 {
				t.Errorf("shard %d: balance %d at %v, want %d in epoch 2", i+1, got, res.GetPosition(), want)
			}
		}
		cfg.Data = r.Kept
		if after, err := rebuild.Remains(cfg, rebuild.RecoverOptions{SegmentRecords: 32}); err != nil || fmt.Sprint(after) != fmt.Sprint(before) {
			t.Errorf("the old data was %+v and is now %+v, %v", before, after, err)
		}
	})
}

// The recovery is interrupted before each rename in turn, and resumed each time.
func TestRecover_Interrupted(t *testing.T) {
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		l := newLoner(t)
		// An earlier attempt crashed before its commit point.
		must(t, os.MkdirAll(filepath.Join(l.cfg.Data, "recovering", "journal", "00000001"), 0o700))
		crash, crashes := errors.New("crash"), 0
		for ; ; crashes++ {
			allowed := min(crashes, 1)
			r, err := rebuild.Recover(t.Context(), l.cfg, "test-2", rebuild.RecoverOptions{Rename: func(from, to string) error {
				if allowed--; allowed < 0 {
					return crash
				}
				return os.Rename(from, to)
			}})
			if err == nil {
				if crashes < 8 || len(r.Groups) != 2 || r.Groups[0].LostFromSeq < 3 {
					t.Fatalf("after %d crashes: %+v", crashes, r)
				}
				old, recovered := l.cfg, l.cfg
				old.Data, recovered.Cluster = r.Kept, "test-2"
				_, err := rebuild.Remains(recovered, rebuild.RecoverOptions{})
				must(t, err)
				_, err = rebuild.Recover(t.Context(), old, "test-3", rebuild.RecoverOptions{})
				must(t, err)
				return
			}
			if !errors.Is(err, crash) || crashes > 50 {
				t.Fatalf("after %d crashes: %v", crashes, err)
			}
			if _, _, err := l.start(t, l.cfg); !errors.Is(err, rebuild.ErrInterrupted) {
				t.Fatalf("start after %d renames: %v", crashes, err)
			}
			if _, err := rebuild.Recover(t.Context(), l.cfg, "other", rebuild.RecoverOptions{}); !errors.Is(err, rebuild.ErrInterrupted) {
				t.Fatalf("resumed under another ID: %v", err)
			}
		}
	})
}

func TestRecover_RotatedKeyOfOtherSurvivor(t *testing.T) {
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		cfg := newLoner(t).cfg
		other := withCopiedData(t, cfg)
		keys, err := keystore.Open(&other, time.Now, nil)
		must(t, err)
		secret := []byte(strings.Repeat("k", 32))
		id, record := keystore.KeyID(secret), keys.View().Record().Next()
		record.Keys = append(record.Keys, keystore.Key{ID: id, Kind: keystore.KindSeeds, State: keystore.Active})
		text, err := record.Note(keystore.Event{Seq: record.Seq})
		must(t, err)
		must(t, keys.UpdateRecord(text, keystore.FromRegistry))
		must(t, keys.SaveRecord())

		opts := rebuild.RecoverOptions{From: []string{other.Data}}
		checkRecoveryRefused(t, cfg, opts, "the seeds key "+id)
		r, err := rebuild.Recover(t.Context(), withCopiedData(t, cfg), "test-2", rebuild.RecoverOptions{From: opts.From, AllowMissing: true})
		if err != nil || len(r.Missing) != 1 {
			t.Errorf("with AllowMissing: %+v, %v", r, err)
		}

		must(t, keys.SaveSecret(secret))
		_, err = rebuild.Recover(t.Context(), cfg, "test-2", opts)
		must(t, err)
		cfg.Cluster = "test-2"
		keys, err = keystore.Open(&cfg, time.Now, nil)
		must(t, err)
		if !slices.Equal(keys.View().NeededSecrets()[id], secret) {
			t.Error("the new cluster lacks the key")
		}
	})
}

func TestRecover_UnusableSurvivor(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		cfg := newLoner(t).cfg
		for dir, reason := range map[string]string{t.TempDir(): "not a data directory", newLoner(t).cfg.Data: "another cluster"} {
			checkRecoveryRefused(t, cfg, rebuild.RecoverOptions{From: []string{dir}}, reason)
		}
		_, err := rebuild.Recover(t.Context(), cfg, "never-started", rebuild.RecoverOptions{})
		must(t, err)
		cfg.Cluster = "never-started"
		checkRecoveryRefused(t, cfg, rebuild.RecoverOptions{}, "has never run")
	})
}
