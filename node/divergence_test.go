package node_test

import (
	"bytes"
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
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// bentDisk keeps another transaction id than the one it was given.
type bentDisk struct{ storage.GroupLog }

func (d bentDisk) StoreLogs(logs []*raft.Log) error {
	kept := make([]*raft.Log, len(logs))
	for i, l := range logs {
		other := *l
		other.Data = bytes.ReplaceAll(l.Data, []byte("as-committed"), []byte("as-on-disk-2"))
		kept[i] = &other
	}
	return d.GroupLog.StoreLogs(kept)
}

func (d bentDisk) StoreLog(l *raft.Log) error { return d.StoreLogs([]*raft.Log{l}) }

// standsAt is what a node says of its replica of a shard.
func (c *cluster) standsAt(ctx context.Context, node int, shard uint32) (*edgereelv1.ShardStatus, error) {
	res, err := edgereelv1connect.NewClusterServiceClient(c.client(node, c.operator)).Status(ctx, &edgereelv1.StatusRequest{})
	for _, s := range res.GetShards() {
		if s.GetShard() == shard {
			return s, nil
		}
	}
	return nil, fmt.Errorf("no shard %d: %w", shard, err)
}

// awaitFollowing waits until a node follows another in a shard. Any voter may win the
// first election, and leads until it has sent the shard home.
func (c *cluster) awaitFollowing(t *testing.T, node int, shard uint32) {
	t.Helper()
	poll.Value(t, "another node leads", patience, func(ctx context.Context) (struct{}, error) {
		s, err := c.standsAt(ctx, node, shard)
		if err == nil && (s.GetLeader() == "" || s.GetLeader() == c.configs[node].Node) {
			err = fmt.Errorf("%q leads", s.GetLeader())
		}
		return struct{}{}, err
	})
}

// A node whose copy of a shard differs stops with it and says so; the others go on. It asks
// for a new start, which takes a fresh copy from them and keeps the old files. Where the file is
// damaged that says so, the start after that does.
func TestReplicaDiffers(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	for _, damaged := range []bool{false, true} {
		t.Run(fmt.Sprint("node file damaged ", damaged), func(t *testing.T) {
			loopback.Simulate(t, func(t *testing.T) { replicaDiffers(t, damaged) })
		})
	}
}

// breakNodeFile damages both pages that everything in the file hangs on.
func breakNodeFile(t *testing.T, path string) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	must(t, err)
	for page := range 2 {
		_, err = f.WriteAt([]byte("damaged"), int64(page*os.Getpagesize()+20))
		must(t, err)
	}
	must(t, f.Close())
}

func replicaDiffers(t *testing.T, damaged bool) {
	const shard, differing = 2, 2
	c := newClusterOn(t, func(*config.Config) {}, func(i int, logs storage.GroupLog) storage.GroupLog {
		if i == differing {
			return bentDisk{logs}
		}
		return logs
	})
	p := c.newPlayer(t, "ann", "us-east", 5000)
	c.awaitFollowing(t, differing, shard)
	ops := edgereelv1connect.NewOperatorServiceClient(c.client(0, c.operator))
	deposit := func(id string) {
		t.Helper()
		poll.Value(t, "deposit "+id, patience, func(ctx context.Context) (struct{}, error) {
			_, err := ops.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: p.wallet, TransactionId: id, AmountMinor: 1, Currency: "EUR"})
			return struct{}{}, err
		})
	}
	deposit("as-committed")
	deposit("after")
	poll.Value(t, "the replica that differs has stopped", patience, func(ctx context.Context) (struct{}, error) {
		s, err := c.standsAt(ctx, differing, shard)
		if err == nil && !strings.Contains(s.GetTrouble(), "restarts automatically") {
			err = fmt.Errorf("trouble %q", s.GetTrouble())
		}
		return struct{}{}, err
	})
	if seen := c.scrape(t, differing); seen[`edgereel_replica_differs{shard="2"}`] != 1 || seen[`edgereel_replica_differs{shard="1"}`] != 0 {
		t.Error("the metric does not tell which replica differs")
	}
	// Also through the node that has it, which asks the others now.
	ops = edgereelv1connect.NewOperatorServiceClient(c.client(differing, c.operator))
	for i := range 5 {
		deposit(fmt.Sprint("more-", i))
	}

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := c.nodes[differing].Run(ctx); !errors.Is(err, node.ErrRenews) {
		t.Fatalf("the node does not ask for a new start: %v", err)
	}
	c.disk = nil
	if damaged {
		breakNodeFile(t, filepath.Join(c.configs[differing].Data, "node.db"))
		c.start(differing)
		poll.Value(t, "the copy with the old journal has stopped", patience, func(context.Context) (struct{}, error) {
			if c.nodes[differing].Err() == nil {
				return struct{}{}, errors.New("it goes on")
			}
			return struct{}{}, nil
		})
		t.Log(c.nodes[differing].Err())
		_ = c.nodes[differing].Close()
	}
	c.start(differing)
	poll.Value(t, "the fresh copy votes", patience, func(ctx context.Context) (struct{}, error) {
		s, err := c.standsAt(ctx, differing, shard)
		if err == nil && (s.GetTrouble() != "" || len(s.GetVoters()) != 3 || s.GetShardSeq() == 0) {
			err = fmt.Errorf("it stands at %v", s)
		}
		return struct{}{}, err
	})
	deposit("last")
	c.verify(t)
	if _, err := os.Stat(filepath.Join(c.configs[differing].Data, "journal", "00000002")); err != nil {
		t.Errorf("the files of the copy that differed are gone: %v", err)
	}
}

// stuckDisk takes no entry that holds a word, until it is freed.
type stuckDisk struct {
	storage.GroupLog
	freed context.Context
}

func (d stuckDisk) StoreLogs(logs []*raft.Log) error {
	if slices.ContainsFunc(logs, func(l *raft.Log) bool { return bytes.Contains(l.Data, []byte("stuck")) }) {
		<-d.freed.Done()
	}
	return d.GroupLog.StoreLogs(logs)
}

func (d stuckDisk) StoreLog(l *raft.Log) error { return d.StoreLogs([]*raft.Log{l}) }

// A replica that stands still while its leader commits is named by status, metric and log.
func TestReplicaStandsStill(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		const shard, still = 1, 2
		freed, free := context.WithCancel(t.Context())
		defer free()
		c := newClusterOn(t, func(*config.Config) {}, func(i int, logs storage.GroupLog) storage.GroupLog {
			if i == still {
				return stuckDisk{logs, freed}
			}
			return logs
		})
		p := c.newPlayer(t, "ann", "eu-west", 100)
		// The watchdog does not see this disk hang, so a leader on it would stay one.
		c.awaitFollowing(t, still, shard)
		ops := edgereelv1connect.NewOperatorServiceClient(c.client(0, c.operator))
		poll.Value(t, "deposit", patience, func(ctx context.Context) (*edgereelv1.CashResponse, error) {
			return ops.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: p.wallet, TransactionId: "stuck", AmountMinor: 1, Currency: "EUR"})
		})
		await := func(stands bool, logged string) {
			t.Helper()
			poll.Value(t, logged, patience, func(ctx context.Context) (*edgereelv1.ShardStatus, error) {
				s, err := c.standsAt(ctx, still, shard)
				behind := c.scrape(t, still)[`edgereel_replica_still_operations{shard="1"}`]
				if err == nil && (strings.Contains(s.GetTrouble(), "stalled") != stands || (behind > 0) != stands || !strings.Contains(c.logs[still].String(), logged)) {
					err = fmt.Errorf("trouble %q, %v operations behind", s.GetTrouble(), behind)
				}
				return s, err
			})
		}
		await(true, "a replica is stalled while its leader commits")
		free()
		await(false, "a stalled replica is making progress again")
	})
}

// hangingDisk does not store the transaction "held-back" until ctx is done.
type hangingDisk struct {
	storage.GroupLog

	ctx context.Context
}

func (d hangingDisk) StoreLogs(logs []*raft.Log) error {
	if slices.ContainsFunc(logs, func(l *raft.Log) bool { return bytes.Contains(l.Data, []byte("held-back")) }) {
		<-d.ctx.Done()
	}
	return d.GroupLog.StoreLogs(logs)
}

// Gossip calls a voter alive although its replica of another shard hangs.
func TestReplicaDiffers_RestartWaitsForAnUnhealthyVoter(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		hanging, repair := context.WithCancel(t.Context())
		defer repair()
		c := newClusterOn(t, func(*config.Config) {}, func(i int, logs storage.GroupLog) storage.GroupLog {
			return []storage.GroupLog{logs, hangingDisk{logs, hanging}, bentDisk{logs}}[i]
		})
		ann, ben := c.newPlayer(t, "ann", "eu-west", 5000), c.newPlayer(t, "ben", "us-east", 5000)
		ops := edgereelv1connect.NewOperatorServiceClient(c.client(0, c.operator))
		deposit := func(wallet, id string) {
			poll.Value(t, "deposit "+id, patience, func(ctx context.Context) (any, error) {
				return ops.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: wallet, TransactionId: id, AmountMinor: 1, Currency: "EUR"})
			})
		}
		deposit(ann.wallet, "held-back")
		<-time.After(6 * time.Second) // the manual allows this long to notice a fault
		deposit(ben.wallet, "as-committed")
		deposit(ben.wallet, "after")
		c.awaitTrouble(t, bentNode, "restarts automatically")

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		time.AfterFunc(10*time.Second, repair)
		if err := c.nodes[bentNode].Run(ctx); !errors.Is(err, node.ErrRenews) || hanging.Err() == nil {
			t.Errorf("want a restart only after the repair: %v", err)
		}
	})
}
