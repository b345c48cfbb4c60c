package drill_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

func (c *cluster) awaitBackupStatus(what string, present bool) {
	c.t.Helper()
	patience.Until(c.t, what, func() bool { return strings.Contains(c.run("backup", "status"), what) == present })
}

// The old cluster keeps running throughout, so its backup always ends last.
func TestLineage_OldClusterKeepsRunning(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		l, dir := newTarget(t), t.TempDir()
		run(t, 0, "cluster", "init", "--offline", "--plan", l.plan(t, "a"), "--out", dir)
		a := startCluster(t, dir)
		for _, player := range []string{anna, boris, carla} {
			l.wallets[player] = a.open(player, "eu")
		}
		a.deposit(l.wallets[boris], "funds", 5000)
		a.block(carla)
		a.run("backup", "now")

		// b has its own key.
		other := newTarget(t)
		other.target = l.target
		b := startCluster(t, l.restoreUndeclared(t, other.plan(t, "b")))
		b.block(anna)
		b.unblock(carla)
		b.block(boris)
		b.unblock(boris)
		b.run("backup", "now")
		b.stop()
		a.awaitBackupStatus("Undeclared successor", true)
		a.block(boris)
		l.await(t, "a")

		run(t, cli.ExitVerdict, l.command("verify", "--cluster-id", "a")...)
		run(t, cli.ExitVerdict, l.command("drill", "--cluster-id", "a")...)
		l.refuses(t, cli.ExitFailed, "backup declare b --as copy", "c", "--cluster-id", "a", "--yes")
		run(t, cli.ExitFailed, l.command("declare", "typo", "--as", "takeover", "--yes")...)
		run(t, 0, l.command("declare", "b", "--as", "copy", "--yes")...)
		a.awaitBackupStatus("Undeclared successor", false)
		run(t, 0, l.command("verify", "--cluster-id", "a")...)

		t.Log(run(t, 0, l.command("declare", "b", "--as", "takeover", "--yes")...))
		a.awaitBackupStatus("Replaced by", true)
		if !a.deposit(l.wallets[boris], "funds", 5000).GetRepeat() {
			t.Error("a replaced cluster must still respond to a retry")
		}
		run(t, cli.ExitFailed, l.command("declare", "a", "--as", "takeover", "--yes")...)
		run(t, cli.ExitFailed, l.command("declare", "b", "--as", "copy", "--yes")...)
		run(t, 0, l.command("declare", "a", "--as", "takeover", "--allow-known-seeds", "--yes")...)
		must(a.Withdraw(t.Context(), &edgereelv1.WithdrawRequest{Wallet: l.wallets[boris], TransactionId: "payout", AmountMinor: 1, Currency: "EUR"}))(t)
		a.stop()

		// Without records, as after a restore by v0.3.0, the ledger names the ancestors.
		unrecorded := other.copy(t)
		check(t, os.RemoveAll(filepath.Join(unrecorded.target, lineage.Prefix)))
		for _, from := range []lost{other.copy(t), unrecorded} {
			if r := from.restore(t, "c", "--cluster-id", "b"); len(r.Backup.Unread) != 1 {
				t.Errorf("a predecessor with a retired key must be named, and stop nothing: %+v", r.Backup)
			}
		}

		both := append(must(os.ReadFile(l.identity))(t), must(os.ReadFile(other.identity))(t)...)
		check(t, os.WriteFile(l.identity, both, 0o600))
		c := startCluster(t, l.copy(t).restore(t, "c", "--cluster-id", "a").dir)
		c.wantExcluded(anna, l.wallets[anna])
		c.stop()
		c = startCluster(t, l.restore(t, "c", "--cluster-id", "b").dir)
		c.wantExcluded(boris, l.wallets[boris])
		if block := c.show(l.wallets[carla]).GetBlock(); block != nil {
			t.Errorf("a block that b had lifted came back from its predecessor: %v", block)
		}
	})
}

// The successor was lost before all its groups had uploaded a snapshot.
func TestLineage_SuccessorWithAnIncompleteBackup(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		l, dir := newTarget(t), t.TempDir()
		run(t, 0, "cluster", "init", "--offline", "--plan", l.plan(t, "a"), "--out", dir)
		a := startCluster(t, dir)
		wallet := a.open(anna, "eu")
		a.run("backup", "now")
		a.stop()
		b := startCluster(t, l.restore(t, "b", "--as", "takeover").dir)
		b.block(anna)
		b.run("backup", "now")
		b.stop()
		without := func(group string) lost {
			damaged := l.copy(t)
			check(t, os.RemoveAll(must(filepath.Glob(filepath.Join(damaged.target, "b", "*", group, "snapshots")))(t)[0]))
			return damaged
		}

		noShard := without("shard-1")
		noShard.refuses(t, cli.ExitFailed, "--allow-missing", "c", "--cluster-id", "a", "--yes")
		c := startCluster(t, noShard.restore(t, "c", "--cluster-id", "a", "--allow-missing").dir)
		c.wantExcluded(anna, wallet)
		c.stop()
		if r := without("registry").restore(t, "c", "--cluster-id", "a"); len(r.Backup.Related) != 1 {
			t.Errorf("blocks need no registry, but the successor was not read: %+v", r.Backup)
		}
	})
}

// Anna has two wallets in both clusters. Boris registers in each separately, and Carla only in the successor.
func TestLineage_LimitsFollowThePlayer(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		l, dir := newTarget(t), t.TempDir()
		run(t, 0, "cluster", "init", "--offline", "--plan", l.plan(t, "a"), "--out", dir)
		a := startCluster(t, dir)
		euros := a.open(anna, "eu")
		dollars := must(a.OpenWallet(t.Context(), &edgereelv1.OpenWalletRequest{Player: anna, Currency: "USD", HomeRegion: "us"}))(t).GetWallet().GetWallet()
		a.run("backup", "now")
		b := startCluster(t, l.restoreUndeclared(t, l.plan(t, "b")))
		registeredTwice := a.open(boris, "eu")
		a.run("backup", "now")
		a.stop()
		for _, wallet := range []string{euros, b.open(boris, "ap"), b.open(carla, "eu")} {
			must(b.SetLimits(t.Context(), &edgereelv1.SetLimitsRequest{Wallet: wallet, Key: "k", Currency: "EUR", DailyLossMinor: new(int64(500))}))(t)
		}
		b.run("backup", "now")
		b.stop()

		l.refuses(t, cli.ExitUsage, "a, b", "c")
		r := l.restore(t, "c", "--cluster-id", "a")
		if want := []string{
			"cluster b has limits in wallets that this backup lacks (1)", "cluster b ran alongside this one without taking over, so its payments are not reserved",
		}; !slices.Equal(r.Backup.Unread, want) {
			t.Errorf("the restore must report the limit that it cannot keep: %q", r.Backup.Unread)
		}
		c := startCluster(t, r.dir)
		if limits := c.show(dollars).GetWallet().GetLimits(); len(limits) != 1 || limits[0].GetLimitedIn() != "EUR" {
			t.Errorf("the player's other wallet escapes the limit: %v", limits)
		}
		if limits := c.show(registeredTwice).GetWallet().GetLimits(); len(limits) != 1 || limits[0].GetValue() != 500 {
			t.Errorf("a player with another wallet ID in the successor lost the limit: %v", limits)
		}
	})
}

// The successor backs up to another target, and reads the lineage only there.
func TestLineage_SuccessorWithAnotherTarget(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		l, other, dir := newTarget(t), newTarget(t), t.TempDir()
		run(t, 0, "cluster", "init", "--offline", "--plan", l.plan(t, "a"), "--out", dir)
		a := startCluster(t, dir)
		a.run("backup", "now")
		a.stop()
		const warning = "has no backup in this target, so it may keep taking money"
		dir = t.TempDir()
		if _, messages := run(t, 0, l.command("restore", "--plan", other.plan(t, "b"), "--out", dir, "--as", "takeover", "--yes")...); strings.Contains(messages, warning) {
			t.Errorf("a reads this target:\n%s", messages)
		}
		b := startCluster(t, dir)
		b.run("backup", "now")

		if _, messages := run(t, 0, l.command("declare", "a", "--as", "takeover", "--dry-run")...); !strings.Contains(messages, "Cluster b "+warning) {
			t.Errorf("declare promises to stop b:\n%s", messages)
		}
		if _, messages := run(t, 0, l.command("restore", "--plan", l.plan(t, "c"), "--out", t.TempDir(), "--as", "takeover", "--yes")...); !strings.Contains(messages, "Cluster b "+warning) {
			t.Errorf("the restore promises to stop b:\n%s", messages)
		}
		if out, _ := run(t, 0, "backup", "list", "--target", l.target); !strings.Contains(out, `├─ "b"`) || !strings.Contains(out, `└─ "c"`) {
			t.Errorf("b and c are not drawn as branches of a:\n%s", out)
		}
		b.open(anna, "eu")
		for _, record := range must(filepath.Glob(filepath.Join(l.target, lineage.Prefix, "*", "*.json")))(t) {
			check(t, os.WriteFile(strings.Replace(record, l.target, other.target, 1), must(os.ReadFile(record))(t), 0o600))
		}
		b.awaitBackupStatus("Replaced by", true)
	})
}
