package drill_test

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/cmd/internal/drill"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/testkit/oldbackup"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

type restored struct {
	Backup   restore.Outline
	Restored restore.Result
	Undone   restore.Undone

	dir string
}

// withRole makes a restore a takeover that does not wait, unless the flags choose a role.
func withRole(flags ...string) []string {
	if slices.Contains(flags, "--as") {
		return flags
	}
	return append([]string{"--as", "takeover", "--wait=0s"}, flags...)
}

// restoreUndeclared returns the cluster b, with the record that v0.8.0 wrote for a restore without --as.
func (l lost) restoreUndeclared(t *testing.T, plan string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	run(t, 0, l.copy(t).command("restore", withRole("--plan", plan, "--out", dir, "--yes")...)...)
	for _, data := range must(filepath.Glob(filepath.Join(dir, "nodes", "*", "data")))(t) {
		record := must(lineage.Load(data))(t).Of("b")
		record.Role, record.Replaces = lineage.Undeclared, nil
		check(t, lineage.Tree{}.With(record).Save(data))
	}
	return dir
}

func (l lost) restore(t *testing.T, id string, flags ...string) restored {
	t.Helper()
	dir := filepath.Join(t.TempDir(), id)
	r := runJSON[restored](t, 0, l.command("restore", append(withRole(flags...), "--plan", l.plan(t, id), "--out", dir, "--yes")...)...)
	r.dir = dir
	return r
}

// refuses checks that a restore fails and leaves nothing behind.
func (l lost) refuses(t *testing.T, code int, reason, id string, flags ...string) {
	t.Helper()
	dir := t.TempDir()
	if _, stderr := run(t, code, l.command("restore", append(withRole(flags...), "--plan", l.plan(t, id), "--out", dir)...)...); !strings.Contains(stderr, reason) {
		t.Errorf("%q: want %q in\n%s", flags, reason, stderr)
	}
	wantEmpty(t, dir)
}

func (r restored) rows(t *testing.T, name string) [][]string {
	t.Helper()
	return must(csv.NewReader(bytes.NewReader(must(os.ReadFile(filepath.Join(r.dir, name)))(t))).ReadAll())(t)[1:]
}

func (l lost) beforeWrong() string { return restore.TimeText(l.wrongMS - 1) }

func testRefusals(t *testing.T, l lost) {
	l.refuses(t, cli.ExitFailed, "has been used before", "prod", "--yes")
	l.refuses(t, cli.ExitFailed, "not confirmed", "prod-2")
	l.refuses(t, cli.ExitFailed, "choose a later time", "prod-2", "--yes", "--time", "2h ago")
	l.refuses(t, cli.ExitFailed, "choose an earlier time", "prod-2", "--yes", "--time", "0s ago", "--allow-missing")
	l.refuses(t, cli.ExitUsage, "--time is empty", "prod-2", "--time", "")
	dir := t.TempDir()
	out, _ := run(t, 0, l.command("restore", "--plan", l.plan(t, "prod-2"), "--out", dir, "--time", l.beforeWrong(), "--dry-run")...)
	if wantEmpty(t, dir); !strings.Contains(out, l.beforeWrong()+" (UTC)") {
		t.Errorf("the dry run does not show the time:\n%s", out)
	}
	_, stderr := run(t, cli.ExitUsage, l.command("restore", "--plan", l.plan(t, "prod-2"), "--out", dir, "--yes")...)
	if wantEmpty(t, dir); !strings.Contains(stderr, "--as takeover") {
		t.Errorf("a restore without a role says: %s", stderr)
	}
	if _, stderr := run(t, cli.ExitFailed, l.command("restore", "--as", "copy", "--plan", l.plan(t, "prod-2"), "--out", l.target, "--yes")...); !strings.Contains(stderr, "is not empty") {
		t.Error(stderr)
	}
}

func testPointInTime(t *testing.T, l lost) {
	wrong := l.wrong.GetPosition()
	if stop := l.copy(t).restore(t, "prod-2", "--time", restore.TimeText(l.wrongMS)).Restored.Shards[0]; stop.ShardSeq < wrong.GetShardSeq() {
		t.Errorf("a restore to the time of %v stops at %+v", wrong, stop)
	}
	r := l.restore(t, "prod-2", "--time", l.beforeWrong())
	if stop := r.Restored.Shards[0]; stop.ShardSeq != wrong.GetShardSeq()-1 || r.Restored.Epoch != 2 || r.Restored.UnclaimedWallets != 0 {
		t.Errorf("a restore to just before %v: %+v", wrong, r.Restored)
	}
	var undone []string
	for _, row := range r.rows(t, restore.UndoneCashFile) {
		undone = append(undone, strings.Join(slices.Concat(row[1:4], row[6:8]), " "))
	}
	want := []string{"acme deposit '=wrong 5000 ", "acme withdraw payout -30 ", "acme reverse chargeback -10 bank-transfer-0", "acme deposit last-0 7 ", "acme deposit last-1 7 "}
	if diff := cmp.Diff(want, undone); diff != "" {
		t.Error(diff)
	}

	c := startCluster(t, r.dir)
	c.wantExcluded(anna, l.wallets[anna])
	c.wantExcluded(dario, l.wallets[dario])
	if got := c.show(l.wallets[anna]); got.GetWallet().GetBalanceMinor() != 30*segmentRecords || got.GetBlock().GetReason() != "self-exclusion" || got.GetBlock().GetPerson() != "ben" {
		t.Errorf("%s: %v", anna, got)
	}
	if got := c.show(l.wallets[carla]); got.GetBlock() != nil || got.GetTokenGeneration() != 2 {
		t.Errorf("%s: %v", carla, got)
	}
	for player, id := range l.wallets {
		if got := c.open(player, "eu"); got != id {
			t.Errorf("%s has wallet %s instead of %s", player, got, id)
		}
	}
	if _, err := c.client.Player(l.tokens[0], l.wallets[boris]).GetWallet(t.Context(), false); err == nil {
		t.Error("a player token of the old cluster is accepted")
	}
	if _, err := c.client.Operator(l.tokens[1]).GetWallet(t.Context(), l.wallets[boris], false); err == nil {
		t.Error("an operator token of the old cluster is accepted")
	}
	var games []struct{ Enabled bool }
	if check(t, json.Unmarshal([]byte(c.run("games", "--json")), &games)); len(games) != 1 || games[0].Enabled {
		t.Errorf("the stopped game: %+v", games)
	}
	kept, rebooked := c.deposit(l.wallets[anna], "bank-transfer-1", 10), c.deposit(l.wallets["late-player-0"], "last-0", 7)
	if !kept.GetRepeat() || kept.GetPosition().GetEpoch() != 1 || rebooked.GetPosition().GetEpoch() != r.Restored.Epoch {
		t.Errorf("a restored deposit must be a retry in its own epoch, and an undone one must be booked again: got %v and %v", kept, rebooked)
	}
	for _, approver := range []string{"ann", "ben"} {
		c.run("round", "resolve", l.openRound, "--as", "refund", "--person", approver, "--reason", "restore")
	}
	if held := c.show(l.wallets[boris]).GetWallet().GetHeldMinor(); held != 0 {
		t.Errorf("the resolved round holds %d", held)
	}
	c.unblock(dario)
	c.deposit(l.wallets[dario], "after-the-restore", 99)
	c.run("ledger", "verify")
	if tier.Size(false, true) {
		c.block(boris)
		c.run("cluster", "rotate", "seeds")
		c.run("backup", "now")
		c.stop()
		testSecondRestore(t, l)
	}
}

// testSecondRestore needs a target with prod and its successor prod-2, which has blocked
// boris and unblocked dario.
func testSecondRestore(t *testing.T, l lost) {
	t.Helper()
	l.refuses(t, cli.ExitFailed, "Restore of cluster prod-2 as", "prod-3")
	c := startCluster(t, l.copy(t).restore(t, "prod-3", "--cluster-id", "prod").dir)
	c.wantExcluded(boris, l.wallets[boris])
	c.wantExcluded(dario, l.wallets[dario])
	if got := c.show(l.wallets["late-player-0"]); got.GetWallet().GetBalanceMinor() != 14 || got.GetPosition().GetEpoch() != 3 {
		t.Errorf("the last deposits: %v", got)
	}
	c.stop()

	signer := l.reader(t, "prod").Signer()
	check(t, os.RemoveAll(filepath.Join(l.target, "prod")))
	l.refuses(t, cli.ExitFailed, "has been used before", "prod", "--yes")
	if report := runJSON[drill.Report](t, 0, l.command("drill", "--signer", signer)...); report.Restored.Epoch != 3 {
		t.Errorf("the drill of a restored cluster: %+v", report.Restored)
	}
}

// Shard 1's backup ends before players register and are blocked in the other shards.
func testShardEndsEarlier(t *testing.T, l lost) {
	d := newDamage(t, l)
	reader := d.reader(t, "prod")
	for _, m := range slices.Concat(d.manifests(t, backup.KindEntries), d.manifests(t, backup.KindSnapshot)) {
		if m.Index > max(l.early.Index, l.early.Snapshot.Index) {
			d.remove(m.Name)
		}
	}
	oldbackup.PutHead(t, reader.Series, reader.Keys.SigningKey, 1, l.early)
	r := d.restore(t, "prod-2")
	if len(r.rows(t, restore.UnclaimedFile)) != 0 || r.Restored.Shards[0].AddedWallets == 0 {
		t.Fatalf("want claims without wallets, and no wallet without a claim: %+v", r.Restored)
	}
	c := startCluster(t, r.dir)
	c.wantExcluded(anna, l.wallets[anna])
	c.wantExcluded(dario, l.wallets[dario])
	for i := range latePlayers {
		player := fmt.Sprint("late-player-", i)
		old, err := c.GetWallet(t.Context(), l.wallets[player], false)
		found := c.open(player, "eu") == l.wallets[player]
		if found != (err == nil) || old.GetBlock() != nil {
			t.Errorf("%s: found by name %t, old wallet %v, %v", player, found, old, err)
		}
	}
	c.run("ledger", "verify")
}

func testAllowMissing(t *testing.T, l lost) {
	d := newDamage(t, l)
	d.flip(d.Snapshot)
	d.refuses(t, cli.ExitFailed, "--allow-missing", "prod-2", "--yes")
	if r := d.restore(t, "prod-2", "--allow-missing"); r.Restored.Shards[0].Hash != d.End.Hash || len(r.Backup.Missing) != 1 {
		t.Errorf("the earlier snapshot must lead to %+v: %+v", d.End, r)
	}
	d.flip(d.Entries[1])
	if r := d.restore(t, "prod-2", "--allow-missing"); r.Restored.Shards[0].Hash != d.Entries[0].Hash || r.Backup.RestorePointMS != d.Entries[0].RestorePointMS {
		t.Errorf("the replay must stop at %+v: %+v", d.Entries[0].Position, r)
	}

	d = newDamage(t, l)
	d.remove(d.manifests(t, backup.KindSegment)[1].Name)
	r := d.restore(t, "prod-2", "--allow-missing")
	if len(r.Backup.Missing) != 1 || !strings.Contains(r.Backup.Missing[0], "17 to 32") {
		t.Errorf("missing: %q", r.Backup.Missing)
	}
	if tier.Size(false, true) {
		if got := startCluster(t, r.dir).deposit(l.wallets["late-player-0"], "new", 1); got.GetBalanceMinor() != 15 {
			t.Errorf("a deposit without the old segment: %v", got)
		}
	}
}

func TestRestore_FromS3(t *testing.T) {
	tier.CI(t)
	s3, l, dir := servers.Start(t), newTarget(t), t.TempDir()
	section := fmt.Sprintf("backup: {recipients: [%s], target: {url: %q, endpoint: %q, credentials_file: %q}}\n", l.recipient, s3.URL, s3.Endpoint, s3.CredentialsFile)
	run(t, 0, "cluster", "init", "--offline", "--plan", writePlan(t, "prod", section), "--out", dir)
	c := startCluster(t, dir)
	wallet := c.open(anna, "eu")
	for i := range segmentRecords {
		c.deposit(wallet, fmt.Sprint(i), 1)
	}
	c.run("backup", "now")
	c.stop()
	check(t, os.RemoveAll(dir))

	l.target = s3.URL
	access := []string{"--endpoint", s3.Endpoint, "--credentials-file", s3.CredentialsFile}
	run(t, 0, l.command("verify", access...)...)
	if out, _ := run(t, 0, l.command("drill", access...)...); !strings.Contains(out, "Not checked: rounds.") {
		t.Errorf("nobody has played, so no round can have been checked:\n%s", out)
	}
	t.Log(run(t, 0, l.command("restore", append(withRole(access...), "--plan", writePlan(t, "prod-2", ""), "--out", dir, "--yes")...)...))
	c = startCluster(t, dir)
	if got := c.show(c.open(anna, "us")).GetWallet(); got.GetWallet() != wallet || got.GetBalanceMinor() != segmentRecords {
		t.Errorf("restored %v", got)
	}
}
