package node_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage/objectstore/target"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

// Three nodes share an archive. Everything is read and verified through it, and a node that
// cannot reach it serves on and says where the old records are.
func TestNode_Archives(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		archive := t.TempDir()
		c := newClusterWith(t, func(cfg *config.Config) {
			cfg.Storage.Archive = config.Archive{Folder: archive, AfterHours: 1e-4}
		})
		p := c.newPlayer(t, "ann", "us-east", 5000)
		c.depositUntilArchived(t, p.wallet, 0)

		must(t, c.nodes[2].Close())
		away := archive + ".away"
		must(t, os.Rename(archive, away))
		c.start(2)
		poll.Value(t, "the node takes part without the archive", patience, func(ctx context.Context) (struct{}, error) { return struct{}{}, c.takesPart(ctx, 2) })
		_, err := c.audit(2).HashAt(t.Context(), &edgereelv1.HashAtRequest{Shard: 2, ShardSeq: 1})
		if api.DetailOf(err).GetCode() != "archived" {
			t.Errorf("an archived record: %v", err)
		}
		poll.Value(t, "the feed stops at an archived record", patience, func(ctx context.Context) (any, error) {
			if _, _, err := c.followToHead(ctx, 2, &edgereelv1.Cursor{Shard: 2}); api.DetailOf(err).GetCode() != "archived" {
				return nil, fmt.Errorf("got %w", err)
			}
			return nil, nil
		})
		poll.Value(t, "the nodes report the archive", patience, func(context.Context) (any, error) {
			if failing := c.sumAll(t, "archive_failing"); failing != 3 {
				return nil, fmt.Errorf("%v nodes do", failing)
			}
			return nil, nil
		})
		must(t, os.Rename(away, archive))
		c.verify(t)
		for i, n := range c.nodes {
			if err := n.Err(); err != nil {
				t.Errorf("node %d ended: %v", i, err)
			}
		}
	})
}

// depositUntilArchived makes 100 deposits on shard 2, waits until they are archived, and
// reads the whole ledger back.
func (c *cluster) depositUntilArchived(t *testing.T, wallet string, from int) {
	t.Helper()
	ops := edgereelv1connect.NewOperatorServiceClient(c.client(0, c.operator))
	deposit := func(id int) func(context.Context) (*edgereelv1.CashResponse, error) {
		return func(ctx context.Context) (*edgereelv1.CashResponse, error) {
			return ops.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: wallet, TransactionId: fmt.Sprint("more-", id), AmountMinor: 1, Currency: "EUR"})
		}
	}
	for i := from; i < from+100; i++ {
		poll.Value(t, "deposit", patience, deposit(i))
	}
	poll.Value(t, "no node has a sealed segment of shard 2", patience, func(context.Context) (struct{}, error) {
		for _, cfg := range c.configs {
			if here, err := filepath.Glob(filepath.Join(cfg.Data, "journal", "00000002", "*.seg")); err != nil || len(here) > 1 {
				return struct{}{}, fmt.Errorf("%v, %w", here, err)
			}
		}
		return struct{}{}, nil
	})
	c.verify(t)
	c.awaitFeed(0, &edgereelv1.Cursor{Shard: 2}, map[string]int{"deposit": from + 101})
	poll.Value(t, "a repeat", patience, deposit(1))
}

func TestNode_ArchiveMovesToS3(t *testing.T) {
	tier.CI(t)
	folder, bucket := t.TempDir(), servers.Start(t)
	c := newClusterWith(t, func(cfg *config.Config) {
		cfg.Storage.Archive = config.Archive{Folder: folder, AfterHours: 1e-4}
	})
	p := c.newPlayer(t, "ann", "us-east", 5000)
	c.depositUntilArchived(t, p.wallet, 0)
	for i := range c.nodes {
		must(t, c.nodes[i].Close())
		c.configs[i].Storage.Archive.Target = bucket
		c.start(i)
	}
	c.depositUntilArchived(t, p.wallet, 100)

	store, err := target.Open(bucket)
	must(t, err)
	defer store.Close()
	objects := 0
	for _, err := range store.List(t.Context(), "00000002/", "") {
		must(t, err)
		objects++
	}
	if objects == 0 {
		t.Error("no segment was archived to S3")
	}
}
