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

	"github.com/hashicorp/raft"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/sockets"
)

// become gives node 0 and its clients the identity of another cluster.
func (c *cluster) become(id string) {
	c.t.Helper()
	ca, err := transport.NewAuthority(transport.AuthorityConfig{
		Cluster: id, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
	})
	must(c.t, err)
	cfg := &c.configs[0]
	files := filepath.Join(c.dir, "of-"+id)
	c.issue(c.t, ca, files, transport.Identity{Cluster: id, Region: cfg.Region, Node: cfg.Node, Role: transport.RoleNode}, time.Hour)
	cfg.Cluster = id
	cfg.Identity.CA, cfg.Identity.Cert, cfg.Identity.Key = filepath.Join(files, transport.CAFile), filepath.Join(files, transport.CertFile), filepath.Join(files, transport.KeyFile)
	c.operator, err = c.issuer(c.t, id, 0).Operator("acme", gateway.AllRoles(), time.Hour)
	must(c.t, err)
	creds, err := transport.LoadCredentials(transport.LoadConfig{Dir: files})
	must(c.t, err)
	must(c.t, c.http.Close()) // the new one is closed in its place
	c.http, err = sockets.NewHTTPClient(loopback.Context(c.t), transport.HTTPConfig{Roots: creds.Roots()})
	must(c.t, err)
}

// Two of three nodes are lost for good. What the third has becomes a cluster of
// its own that answers for every wallet, in a new epoch.
func TestRecover(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	for _, damaged := range []bool{false, true} {
		t.Run(fmt.Sprint("old history damaged ", damaged), func(t *testing.T) {
			loopback.Simulate(t, func(t *testing.T) { recoverLast(t, damaged) })
		})
	}
}

func recoverLast(t *testing.T, damaged bool) {
	c := newCluster(t)
	p := c.newPlayer(t, "ann", "us-east", 5000)
	c.openSession(t, p, "comet-spins", "s")
	// Node 0 is away for so long that it gets the shard as a snapshot, with an empty
	// log behind it.
	must(t, c.nodes[0].Close())
	ops := edgereelv1connect.NewOperatorServiceClient(c.client(2, c.operator))
	for i := range 150 {
		poll.Value(t, "deposit", patience, func(ctx context.Context) (struct{}, error) {
			_, err := ops.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: p.wallet, TransactionId: fmt.Sprint("more-", i), AmountMinor: 1, Currency: "EUR"})
			return struct{}{}, err
		})
	}
	c.start(0)
	// What node 0 does not have yet when the others end is what is lost.
	poll.Value(t, "node 0 has all", patience, func(ctx context.Context) (struct{}, error) {
		shards, err := c.audit(0).GetShards(ctx, &edgereelv1.GetShardsRequest{})
		if err != nil {
			return struct{}{}, err
		}
		if s, err := c.standsAt(ctx, 0, 2); err != nil || len(s.GetMissing()) > 0 {
			return struct{}{}, errors.Join(errors.New("segments are missing"), err)
		}
		others, err := c.audit(2).GetShards(ctx, &edgereelv1.GetShardsRequest{})
		for i, s := range others.GetShards() {
			if mine := shards.GetShards()[i]; mine.GetEpoch() == 0 || mine.GetShardSeq() < s.GetShardSeq() {
				return struct{}{}, fmt.Errorf("shard %d is behind", s.GetShard())
			}
		}
		return struct{}{}, err
	})
	// Without a snapshot, replaying the whole log would rebuild a lost segment.
	poll.Value(t, "node 0 has a snapshot", patience, func(context.Context) ([]string, error) {
		found, err := filepath.Glob(filepath.Join(c.configs[0].Data, "snapshots", "00000002", "*.snap"))
		if len(found) == 0 {
			err = errors.New("there is none")
		}
		return found, err
	})
	keptCursor := c.awaitFeed(0, &edgereelv1.Cursor{Shard: 2}, map[string]int{"deposit": 151})
	must(t, c.nodes[0].Close())
	poll.Value(t, "a deposit that will be lost", patience, func(ctx context.Context) (any, error) {
		return ops.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: p.wallet, TransactionId: "lost", AmountMinor: 1, Currency: "EUR"})
	})
	lostCursor := c.awaitFeed(2, keptCursor, map[string]int{"deposit": 1})
	for _, n := range c.nodes[1:] {
		must(t, n.Close())
	}
	cfg := c.configs[0]
	segments, err := filepath.Glob(filepath.Join(cfg.Data, "journal", "00000002", "*.seg"))
	if err != nil || len(segments) < 4 {
		t.Fatalf("segments %q, %v", segments, err)
	}
	if damaged {
		must(t, os.Chmod(segments[0], 0o600))
		rewrite(t, segments[0], func(b []byte) []byte { b[len(b)/2] ^= 1; return b })
	}

	if _, err := rebuild.Recover(t.Context(), cfg, cluster1, rebuild.RecoverOptions{SegmentRecords: 32}); err == nil {
		t.Error("a cluster is recovered under its own id")
	}
	remains, err := rebuild.Remains(cfg, rebuild.RecoverOptions{SegmentRecords: 32})
	must(t, err)
	if len(remains) != 4 || remains[0].ShardSeq == 0 || remains[0].LastIndex == 0 || len(remains[0].Voters) != 3 || remains[0].Written.IsZero() || remains[3].Shard != 0 {
		t.Errorf("remains %+v", remains)
	}
	if !damaged {
		checkLostSegmentReported(t, cfg)
	}
	dataDir, sealed := statFile(t, cfg.Data), statFile(t, segments[1])
	recovery, err := rebuild.Recover(t.Context(), cfg, "test-2", rebuild.RecoverOptions{SegmentRecords: 32})
	taken, kept := recovery.Groups, recovery.Kept
	must(t, err)
	if !os.SameFile(dataDir, statFile(t, cfg.Data)) || filepath.Dir(kept) != cfg.Data {
		t.Error("the data directory was replaced, which fails if it is a mount point")
	}
	if !os.SameFile(sealed, statFile(t, segments[1])) {
		t.Error("a sealed segment was copied, which fails if the disk is more than half full")
	}
	if len(taken) != 4 {
		t.Errorf("taken %+v", taken)
	}
	if _, err := os.Stat(filepath.Join(kept, "node.db")); err != nil {
		t.Errorf("the old folder is not kept: %v", err)
	}
	// Under the old id the new folder is refused.
	if _, err := rebuild.Remains(cfg, rebuild.RecoverOptions{SegmentRecords: 32}); err == nil || !strings.Contains(err.Error(), "test-2") {
		t.Errorf("the new folder opens for the old cluster: %v", err)
	}

	c.become("test-2")
	c.start(0)
	ops = edgereelv1connect.NewOperatorServiceClient(c.client(0, c.operator))
	found := poll.Value(t, "read the wallet", patience, func(ctx context.Context) (*edgereelv1.OperatorGetWalletResponse, error) {
		return ops.GetWallet(ctx, &edgereelv1.OperatorGetWalletRequest{Wallet: p.wallet})
	})
	if found.GetWallet().GetBalanceMinor() != 5150 || found.GetPosition().GetEpoch() != 2 || len(found.GetWallet().GetSessions()) != 0 {
		t.Errorf("wallet %+v at %+v", found.GetWallet(), found.GetPosition())
	}
	c.awaitFeed(0, keptCursor, map[string]int{"rewind": 0, "new_epoch": 1, "deposit": 0})
	c.awaitFeed(0, lostCursor, map[string]int{"rewind": 1, "new_epoch": 1, "deposit": 0})
	_, err = ops.Deposit(t.Context(), &edgereelv1.DepositRequest{Wallet: p.wallet, TransactionId: "fund-ann", AmountMinor: 5000, Currency: "EUR"})
	if !damaged { // its first answer lies in the damaged segment
		must(t, err)
	}
	poll.Value(t, "the repeat of an old deposit moves nothing", patience, func(ctx context.Context) (struct{}, error) {
		again, err := ops.GetWallet(ctx, &edgereelv1.OperatorGetWalletRequest{Wallet: p.wallet})
		if err == nil && again.GetWallet().GetBalanceMinor() != 5150 {
			err = errors.New("it moved money")
		}
		return struct{}{}, err
	})
}

// A replica that got its state as a snapshot has an empty log until the next entry
// comes. It is what the cluster is recovered from if the others are lost then.
func TestRemains_SnapshotWithoutLog(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		l := newLoner(t)
		store, err := storage.Open(storage.Config{Dir: l.cfg.Data, Cluster: l.cfg.Cluster, Node: l.cfg.Node})
		must(t, err)
		log := storage.Synchronous(store.Group(1))
		first, err := log.FirstIndex()
		must(t, err)
		last, err := log.LastIndex()
		must(t, err)
		var entry raft.Log
		must(t, log.GetLog(last, &entry))
		snaps, err := storage.OpenSnapshots(storage.SnapshotConfig{Dir: store.SnapshotDir(1)})
		must(t, err)
		voters := raft.Configuration{Servers: []raft.Server{{ID: raft.ServerID(l.cfg.Node), Address: raft.ServerAddress(l.cfg.Node)}}}
		sink, err := snaps.Create(1, last, entry.Term, voters, 1, nil)
		must(t, err)
		_, err = sink.Write([]byte("the state of all wallets"))
		must(t, err)
		must(t, sink.Close())
		must(t, log.DeleteRange(first, last))
		must(t, store.Close())

		remains, err := rebuild.Remains(l.cfg, rebuild.RecoverOptions{})
		must(t, err)
		if len(remains) != 2 || remains[0].Shard != 1 || remains[0].LastIndex != last || remains[0].LastTerm != entry.Term || !slices.Equal(remains[0].Voters, []string{l.cfg.Node}) {
			t.Errorf("remains %+v, the snapshot is of entry %d", remains, last)
		}

		// With the snapshot gone, too, only the journal tells that there was a shard.
		must(t, os.RemoveAll(filepath.Join(l.cfg.Data, "snapshots", "00000001")))
		for _, cluster := range []string{"", "test-2"} {
			if cluster == "" {
				_, err = rebuild.Remains(l.cfg, rebuild.RecoverOptions{})
			} else {
				_, err = rebuild.Recover(t.Context(), l.cfg, cluster, rebuild.RecoverOptions{})
			}
			if err == nil || !strings.Contains(err.Error(), "shard 1") {
				t.Errorf("a shard without its state is passed over: %v", err)
			}
		}
	})
}

// A shard of which the folder has nothing is never left out in silence.
func TestRecover_ShardIsNotHere(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		l := newLoner(t)
		l.cfg.Shards = append(l.cfg.Shards, config.Shard{ID: 2, Home: l.cfg.Region, Voters: []string{l.cfg.Node}})
		remains, err := rebuild.Remains(l.cfg, rebuild.RecoverOptions{})
		must(t, err)
		if len(remains) != 3 || remains[1].Shard != 2 || remains[1].LastIndex != 0 {
			t.Errorf("remains %+v", remains)
		}
		if _, err := rebuild.Recover(t.Context(), l.cfg, "test-2", rebuild.RecoverOptions{}); err == nil || !strings.Contains(err.Error(), "no data for shard 2") {
			t.Errorf("recovered without shard 2: %v", err)
		}
		// Where the person says so, the others are taken over.
		l.cfg.Shards = l.cfg.Shards[:1]
		recovery, err := rebuild.Recover(t.Context(), l.cfg, "test-2", rebuild.RecoverOptions{})
		taken := recovery.Groups
		must(t, err)
		if len(taken) != 2 {
			t.Errorf("taken %+v", taken)
		}
	})
}
