package drill_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

// At the restored time, anna has money and no block. boris registers again after his erasure.
func TestRestore_RepeatsAnErasure(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		l, dir := newTarget(t), t.TempDir()
		run(t, 0, "cluster", "init", "--offline", "--plan", l.plan(t, "prod"), "--out", dir)
		c := startCluster(t, dir)
		euros, first := c.open(anna, "eu"), c.open(boris, "ap")
		dollars := must(c.OpenWallet(t.Context(), &edgereelv1.OpenWalletRequest{Player: anna, Currency: "USD", HomeRegion: "us"}))(t).GetWallet().GetWallet()
		c.deposit(euros, "in", 500)
		c.run("backup", "now")
		markMS := time.Now().UnixMilli()
		for _, id := range []string{euros, dollars, first} {
			patience.Until(t, "the shard's clock", func() bool { return c.show(id).GetPosition().GetShardTimeMs() > markMS })
		}

		c.run("player", "block", anna, "--self-exclusion", "--until", "forever", "--person", "ben", "--reason", "her doctor's letter")
		if _, refusal := run(t, cli.ExitFailed, "player", "erase", anna, "--approver", "ben", "--cluster", c.file); !strings.Contains(refusal, "withdraw it") {
			t.Error(refusal)
		}
		payout := &edgereelv1.WithdrawRequest{Wallet: euros, TransactionId: "out", AmountMinor: 500, Currency: "EUR"}
		must(c.Withdraw(t.Context(), payout))(t)
		if out := c.run("player", "erase", anna, "--approver", "ben"); !strings.Contains(out, dollars) || !strings.Contains(out, "backup (until about") || !strings.Contains(out, "self-exclusion") {
			t.Error(out)
		}
		if report := runJSON[struct{ Wallets []string }](t, 0, "player", "erase", boris, "--approver", "ben", "--cluster", c.file); !slices.Equal(report.Wallets, []string{first}) {
			t.Error(report)
		}
		second := c.open(boris, "ap")
		l.await(t, "prod")
		c.stop()

		r := l.restore(t, "prod-2", "--time", restore.TimeText(markMS))
		if rows := r.rows(t, restore.UnclaimedFile); len(rows) != 1 || !slices.Equal(rows[0], []string{"acme", euros, "EUR", "500", "0", "0", "true"}) {
			t.Errorf("the wallets without a player are %q", rows)
		}
		c = startCluster(t, r.dir)
		found := must(c.ListBlocks(t.Context(), anna))(t)
		if blocks := found.GetBlocks(); len(found.GetWallets()) != 0 || len(blocks) != 1 || blocks[0].GetReason() != "" {
			t.Errorf("%s has %v", anna, found)
		}
		c.wantExcluded(anna, euros)
		for _, id := range []string{euros, dollars, first} {
			if block := c.show(id).GetBlock(); block.GetReason() != "the player is erased" {
				t.Errorf("wallet %s has the block %v", id, block)
			}
		}
		if got := c.open(boris, "ap"); got != second || got == first {
			t.Errorf("%s had %s and then %s, and now has %s", boris, first, second, got)
		}
		if res := must(c.Withdraw(t.Context(), payout))(t); res.GetPosition().GetEpoch() != 2 || res.GetBalanceMinor() != 0 {
			t.Errorf("the undone payout was repeated as %v", res)
		}
		c.run("ledger", "verify")
	})
}

// b succeeds a and erases anna. Then a runs again, so that b could as well be a test copy.
func TestRestore_RepeatsASuccessorsErasure(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		l, dir := newTarget(t), t.TempDir()
		run(t, 0, "cluster", "init", "--offline", "--plan", l.plan(t, "a"), "--out", dir)
		a := startCluster(t, dir)
		wallet := a.open(anna, "eu")
		a.deposit(wallet, "in", 500)
		a.run("player", "block", anna, "--self-exclusion", "--until", "forever", "--person", "ben", "--reason", "her doctor's letter")
		a.run("backup", "now")
		a.stop()
		b := startCluster(t, l.restoreUndeclared(t, l.plan(t, "b")))
		must(b.SetLimits(t.Context(), &edgereelv1.SetLimitsRequest{Wallet: wallet, Key: "k", Currency: "EUR", DailyLossMinor: new(int64(500))}))(t)
		must(b.Withdraw(t.Context(), &edgereelv1.WithdrawRequest{Wallet: wallet, TransactionId: "out", AmountMinor: 500, Currency: "EUR"}))(t)
		b.run("player", "erase", anna, "--approver", "ben")
		b.run("backup", "now")
		b.stop()
		restoreA := func(wantErased bool) restored {
			t.Helper()
			r := l.copy(t).restore(t, "c", "--cluster-id", "a")
			rows := r.rows(t, restore.UnclaimedFile)
			erased := len(rows) == 1 && slices.Equal(rows[0], []string{"acme", wallet, "EUR", "500", "0", "0", "true"})
			if reported := strings.Contains(strings.Join(r.Backup.Unread, ""), "has erased wallets that stay open here (1)"); erased != wantErased || reported == wantErased {
				t.Errorf("the wallets without a player are %q, and the restore reports %q", rows, r.Backup.Unread)
			}
			return r
		}

		c := startCluster(t, restoreA(true).dir)
		found := must(c.ListBlocks(t.Context(), anna))(t)
		if blocks := found.GetBlocks(); len(found.GetWallets()) != 0 || len(blocks) != 1 || blocks[0].GetReason() != "" || !blocks[0].GetSelfExclusion() {
			t.Errorf("%s has %v", anna, found)
		}
		c.wantExcluded(anna, wallet)
		c.run("ledger", "verify")
		c.stop()

		a = startCluster(t, dir)
		a.open(boris, "eu")
		a.run("backup", "now")
		a.stop()
		restoreA(false)
		run(t, 0, l.command("declare", "b", "--as", "takeover", "--yes")...)
		restoreA(true)
	})
}
