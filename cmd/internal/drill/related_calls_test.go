package drill_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/nodes"
	"github.com/edgereel/edgereel/testkit/tier"
)

// withBackedUpWallet runs a test with the cluster a, whose backup has a wallet with 1,000.
func withBackedUpWallet(t *testing.T, test func(t *testing.T, l lost, a *cluster, wallet string)) {
	t.Helper()
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		l, dir := newTarget(t), t.TempDir()
		run(t, 0, "cluster", "init", "--offline", "--plan", l.plan(t, "a"), "--out", dir)
		a := startCluster(t, dir)
		wallet := a.funded(anna)
		a.run("backup", "now")
		test(t, l, a, wallet)
	})
}

func (c *cluster) backUpAndStop() {
	c.t.Helper()
	c.run("backup", "now")
	c.stop()
}

func TestRelatedCalls_OfAnUndeclaredCopyMoveNoMoney(t *testing.T) {
	withBackedUpWallet(t, func(t *testing.T, l lost, a *cluster, wallet string) {
		b := startCluster(t, l.restoreUndeclared(t, l.plan(t, "b")))
		b.deposit(wallet, "play money", 1_000_000)
		b.backUpAndStop()
		a.deposit(wallet, "real", 1)
		a.backUpAndStop()
		r := l.restore(t, "c", "--cluster-id", "a")
		if len(r.Undone.Payments) != 0 || !strings.Contains(strings.Join(r.Backup.Unread, ""), "its payments are not reserved") {
			t.Errorf("the restore lists %+v, and says %q", r.Undone.Payments, r.Backup.Unread)
		}
	})
}

// Only the recovered cluster has uploaded the last payout of its parent.
func TestRelatedCalls_OfARecoveredCluster(t *testing.T) {
	withBackedUpWallet(t, func(t *testing.T, l lost, a *cluster, wallet string) {
		early := l.copy(t)
		a.walletCommand("withdraw %s --transaction=before --amount=600", wallet)
		a.stop()
		check(t, os.RemoveAll(filepath.Join(l.target, "a")))
		check(t, os.CopyFS(filepath.Join(l.target, "a"), os.DirFS(filepath.Join(early.target, "a"))))
		dir := filepath.Dir(a.file)
		path := provision.Folder(dir).Config("eu")
		run(t, 0, "cluster", "recover", "--config", path, "--to", "b", "--yes")
		check(t, os.WriteFile(path, []byte(strings.Replace(string(must(os.ReadFile(path))(t)), "cluster: a\n", "cluster: b\n", 1)), 0o600))
		run(t, 0, "cluster", "certificate", "--config", path, "--authority", filepath.Join(dir, "ca"), "--new-authority")
		run(t, 0, "cluster", "issue-token", "acme", "--role", "operator,auditor,admin,studio", "--config", path, "--into", a.file)
		check(t, os.WriteFile(filepath.Join(dir, "cluster-ca.pem"), must(os.ReadFile(filepath.Join(dir, "ca", "ca.pem")))(t), 0o600))
		b := &cluster{t: t, file: a.file, voters: map[string]*nodes.Node{}}
		b.start(must(restore.NodeConfig(provision.Folder(dir), "eu"))(t))
		t.Cleanup(b.stop)
		b.connect()
		must(b.Withdraw(t.Context(), &edgereelv1.WithdrawRequest{Wallet: wallet, TransactionId: "after", AmountMinor: 100, Currency: "EUR"}))(t)
		b.backUpAndStop()
		c := startCluster(t, l.restore(t, "c", "--cluster-id", "a").dir)
		if w := c.show(wallet).GetWallet(); w.GetBalanceMinor() != 1000 || w.GetReservedMinor() != 700 {
			t.Errorf("both payouts must be reserved: %v", w)
		}
	})
}

func TestRelatedCalls_ASuccessorsDecisionsStand(t *testing.T) {
	withBackedUpWallet(t, func(t *testing.T, l lost, a *cluster, wallet string) {
		block := func(c *cluster, id string) {
			must(c.BlockPlayer(t.Context(), &edgereelv1.BlockPlayerRequest{Player: anna, Key: "place " + id, Person: "ben", Reason: "test", BlockId: id}))(t)
		}
		liftFirst := func(c *cluster) []*edgereelv1.BlockRecord {
			return must(c.UnblockPlayer(t.Context(), &edgereelv1.UnblockPlayerRequest{Player: anna, Key: "lift", Person: "ben", Reason: "test", BlockId: "first"}))(t).GetBlocks()
		}
		limit := func(c *cluster, key string, minor int64) {
			must(c.SetLimits(t.Context(), &edgereelv1.SetLimitsRequest{Wallet: wallet, Key: key, Currency: "EUR", DailyLossMinor: &minor}))(t)
		}
		must(a.GrantFreeRounds(t.Context(), &edgereelv1.GrantFreeRoundsRequest{
			Wallet: wallet, GrantId: "abused", Games: []string{game}, StakeMinor: 100, Rounds: 5, Currency: "EUR", ExpiresAtMs: a.now().UnixMilli() + 86_400_000,
		}))(t)
		block(a, "first")
		limit(a, "set", 100)
		a.backUpAndStop()

		b := startCluster(t, l.restore(t, "b").dir)
		liftFirst(b)
		block(b, "second")
		limit(b, "raise", 9000)
		limit(b, "lower", 50)
		must(b.CancelFreeRounds(t.Context(), &edgereelv1.CancelFreeRoundsRequest{Wallet: wallet, GrantId: "abused", Reason: "test"}))(t)
		b.backUpAndStop()

		c := startCluster(t, l.restore(t, "c", "--cluster-id", "a").dir)
		if left := liftFirst(c); len(left) != 1 || left[0].GetBlockId() != "second" {
			t.Errorf("the repeated unblock leaves %v", left)
		}
		limit(c, "raise", 9000)
		if w := c.show(wallet).GetWallet(); w.GetLimits()[0].GetValue() != 50 || w.GetLimits()[0].GetPendingAtMs() != 0 || len(w.GetFreeRounds()) != 0 {
			t.Errorf("the later limit and the cancellation must stand: %v", w)
		}
		c.run("ledger", "verify")
	})
}

// The cancellation has moved no money in b, which never had the deposit.
func TestRelatedCalls_ACancelledDepositIsReserved(t *testing.T) {
	withBackedUpWallet(t, func(t *testing.T, l lost, a *cluster, wallet string) {
		before := a.divideTime(wallet)
		a.deposit(wallet, "typo", 900_000)
		a.backUpAndStop()
		b := startCluster(t, l.restore(t, "b", "--time", before).dir)
		b.walletCommand("reverse %s --transaction=cancel --original=typo", wallet)
		b.backUpAndStop()
		for _, flags := range [][]string{nil, {"--time", before}} {
			c := startCluster(t, l.copy(t).restore(t, "c", append(flags, "--cluster-id", "a")...).dir)
			c.deposit(wallet, "typo", 900_000)
			if w := c.show(wallet).GetWallet(); w.GetBalanceMinor()-w.GetReservedMinor() != 1000 {
				t.Errorf("after a restore with %q: %v", flags, w)
			}
			c.stop()
		}
	})
}
