package rebalance_test

import (
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/wallet"
)

// recoverReplaced expects the recovery of ap1 to be refused, and then insists on it.
func (c *cluster) recoverReplaced(reason string, from ...string) {
	c.Helper()
	opts := rebuild.RecoverOptions{From: from, SegmentRecords: 16}
	if _, err := rebuild.Recover(c.Context(), c.configs["ap1"], "next", opts); err == nil || !strings.Contains(err.Error(), reason) {
		c.Fatalf("got %v, want a refusal with %q", err, reason)
	}
	opts.AllowMissing = true
	if r, err := rebuild.Recover(c.Context(), c.configs["ap1"], "next", opts); err != nil || !strings.Contains(strings.Join(r.Missing, ""), reason) {
		c.Fatalf("recovered %+v: %v", r, err)
	}
	c.startRecovered(2)
}

func (c *cluster) wantEpoch(want uint32) {
	c.Helper()
	for _, shard := range []uint32{1, 2} {
		if got := c.leaderOf(shard).Status().Head.Epoch; got != want {
			c.Errorf("shard %d is in epoch %d, want %d", shard, got, want)
		}
	}
}

// Only us1 knows that shard 2 has gone on elsewhere, and there is no backup target.
func TestEpochs_RecoveriesFollowARestoredAreaAndEachOther(t *testing.T) {
	run(t, 2, func(c *cluster) {
		c.openWallet("ann", "eu")
		c.stop("eu1", "us1", "ap1")
		other, area := c.configs["us1"], lineage.AreaTakeover{Cluster: "test", Name: "us", Epoch: 5, Shards: []uint32{2}}
		c.must(lineage.Tree{}.With(lineage.Tree{}.DeclareArea(area, 0)).Save(other.Data))
		c.recoverReplaced("shard 2 since area us was restored", other.Data)
		c.wantEpoch(6)

		_, err := rebuild.Recover(c.Context(), other, "again", rebuild.RecoverOptions{AllowMissing: true, SegmentRecords: 16})
		c.must(err)
		other.Cluster = "again"
		store, err := rebuild.OpenExisting(other)
		c.must(err)
		defer func() { c.must(store.Close()) }()
		if again, err := rebuild.ReadRecovered(store); err != nil || again.Epoch != 7 {
			c.Errorf("the second recovery is %+v, want epoch 7: %v", again, err)
		}
	})
}

// A wallet has a block number of epoch 4, which no lineage records.
func TestEpochs_RestoresAndRecoveriesFollowEachOther(t *testing.T) {
	run(t, 2, func(c *cluster) {
		b := c.startBackup()
		c.commitOp(1, &wallet.OpenWallet{Operator: "acme", Currency: "EUR", Wallet: wallet.ID{1}})
		c.commitOp(1, &wallet.Block{Meta: wallet.Meta{Reason: "test"}, Wallet: wallet.ID{1}, Key: "k", Person: "sam", Number: wallet.OrderNumber(4, 1)})
		b.backUp()
		c.stop("eu1", "us1", "ap1")
		b.restore.Role, b.restore.Wait = lineage.Takeover, new(time.Duration)
		wantRestored := func(cluster string, epoch uint32) {
			if r, _, err := b.restoreAs(cluster); err != nil || r.Epoch != epoch {
				c.Fatalf("restored %+v, want epoch %d: %v", r, epoch, err)
			}
		}
		wantRestored("first", 5) // these clusters never start, so only the lineage has their epochs
		wantRestored("second", 6)

		c.recoverReplaced("cluster second, which has taken over")
		c.wantEpoch(7)
		patience.Until(c.T, "the recovery's record in the target", func() bool {
			tree, err := (&lineage.Target{Store: b.restore.Store, Signer: b.signer()}).Read(c.Context())
			return err == nil && tree.NextEpoch(0) == 8
		})
		c.stop("ap1")
		wantRestored("third", 8)
	})
}

func TestRecovery_RefusesADiskThatIsBehindTheBackup(t *testing.T) {
	run(t, 2, func(c *cluster) {
		b := c.startBackup()
		b.backUp()
		c.stop("ap1")
		c.commitOp(1, &wallet.OpenWallet{Operator: "acme", Currency: "EUR", Wallet: wallet.ID{1}})
		b.backUp()
		c.stop("eu1", "us1")
		if r, err := rebuild.Recover(c.Context(), c.configs["eu1"], "whole", rebuild.RecoverOptions{From: []string{c.configs["us1"].Data}, SegmentRecords: 16}); err != nil || len(r.Missing) != 0 {
			c.Fatalf("the current disks give %+v: %v", r, err)
		}
		c.recoverReplaced("of shard 1, which the backup has")
	})
}

func (b *backedUp) signer() string {
	r, err := backup.Open(b.Context(), b.restore.ReaderConfig)
	b.must(err)
	return r.Signer()
}
