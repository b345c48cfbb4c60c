package rebalance_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/node/shards/keyfiles"
	"github.com/edgereel/edgereel/wallet"
)

func (c *cluster) removeAll(pattern ...string) {
	c.Helper()
	found, err := filepath.Glob(filepath.Join(pattern...))
	if err != nil || len(found) == 0 {
		c.Fatalf("nothing matches %q: %v", pattern, err)
	}
	for _, path := range found {
		c.must(os.RemoveAll(path))
	}
}

// chargeBackTwice leaves a chargeback whose key file can only be rebuilt with the help of an earlier one.
func (c *cluster) chargeBackTwice(id string) {
	parsed, err := wallet.ParseID(id)
	c.must(err)
	_, err = c.client.Operator(c.token).Deposit(c.Context(), &edgereelv1.DepositRequest{Wallet: id, TransactionId: "disputed", AmountMinor: 9, Currency: "EUR"})
	c.must(err)
	for _, txn := range []string{"back-1", "back-2"} {
		c.commit(1, func(sh *wallet.Shard) wallet.Op {
			cash := wallet.Cash{Meta: wallet.Meta{Reason: "test"}, Operator: "acme", Wallet: parsed, TransactionID: txn, AmountMinor: 1, Currency: "EUR"}
			return sh.WithNewKeys(&wallet.Chargeback{Cash: cash, Original: "disputed"})
		})
		for i := 0; txn == "back-1" && i < keyFileKeys-2; i++ {
			_, err := c.depositCent(id, "between-"+strings.Repeat("i", i))
			c.must(err)
		}
	}
}

func TestKeyFiles_AreRebuiltByARestoreAndARecovery(t *testing.T) {
	run(t, 1, func(c *cluster) {
		b, id := c.startBackup(), c.openWallet("ann", "eu")
		c.chargeBackTwice(id)
		var files []wallet.KeyFile
		for i := 0; len(files) < 3; i++ {
			_, err := c.depositCent(id, "after-"+strings.Repeat("i", i%40)+strings.Repeat("j", i/40))
			c.must(err)
			c.leaderOf(1).View(func(sh *wallet.Shard) { files = sh.KeyFiles() })
		}
		b.backUp()
		c.stop("eu1", "us1", "ap1")

		shard := filepath.Join(b.restore.Target.URL, "test", "*", "shard-1")
		if c.removeAll(shard, "expired"); b.verify() == nil {
			c.Error("the verification does not report the missing key files")
		}
		b.restore.Segments = 1
		if _, dir := b.restoreAlone(); len(dir.Missing(files)) > 0 {
			c.Errorf("the restored voter lacks %v", dir.Missing(files))
		}
		c.removeAll(shard, "segments", "*01.*")
		if _, _, err := b.restoreAs("third"); backup.DefectOf(err) == "" || !strings.Contains(err.Error(), "cannot be rebuilt") {
			c.Errorf("a restore without the key file and its journal: %v", err)
		}

		own, other := c.configs["ap1"], c.configs["us1"]
		c.removeAll(filepath.Dir(own.Data), "..", "*", "data", "expired")
		opts := rebuild.RecoverOptions{From: []string{other.Data}, SegmentRecords: 16}
		if r, err := rebuild.Recover(c.Context(), own, "recovered", opts); err != nil || len(keyfiles.DirOf(own.Data, 1).Missing(files)) > 0 {
			c.Errorf("recovered %+v, or a key file is missing: %v", r, err)
		}
		c.removeAll(other.Data, "journal", "00000001", "*01.seg")
		if r, err := rebuild.Recover(c.Context(), other, "again", rebuild.RecoverOptions{SegmentRecords: 16}); err != nil || !strings.Contains(strings.Join(r.Missing, ""), "idempotency keys") {
			c.Errorf("a recovery without the key file and its journal reports %q: %v", r.Missing, err)
		}
	})
}
