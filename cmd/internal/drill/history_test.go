package drill_test

import (
	"io"
	"slices"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/cmd/internal/drill"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The voters cannot decrypt the old segments, as if v0.3.0 had written them, and receive them later.
func testHistoryLater(t *testing.T, l lost) {
	(&damage{lost: l, t: t}).remove("prod/" + l.reader(t, "prod").ID + "/history-keys")
	if v := runJSON[restore.Verification](t, 0, l.command("verify")...); v.WithoutHistoryKey < 4 {
		t.Errorf("verify: %+v", v)
	}
	r, archive := l.restore(t, "prod-2", "--segments", "1"), t.TempDir()
	for _, name := range regions {
		cfg := must(restore.NodeConfig(provision.Folder(r.dir), name))(t)
		cfg.Storage.Archive.Folder, cfg.Storage.Archive.AfterHours = archive, 24
		check(t, cfg.Write(provision.Folder(r.dir).Config(name)))
	}
	c := startCluster(t, r.dir)
	c.wantExcluded(elena, l.wallets[elena])
	if reason := c.show(l.wallets[elena]).GetBlock().GetReason(); reason != "self-exclusion" {
		t.Errorf("without its journal record, the block has the reason %q", reason)
	}
	if got := c.deposit(l.wallets["late-player-0"], "new", 1); got.GetBalanceMinor() != 15 {
		t.Errorf("a deposit without the history: %v", got)
	}
	history := l.command("history", "--cluster-id", "prod", "--out", archive)
	first, again := runJSON[restore.History](t, 0, history...), runJSON[restore.History](t, 0, history...)
	if !r.Backup.NeedsHistoryCommand || r.Restored.Shards[0].OmittedSeq < 3*segmentRecords || first.Copied < 4 || again.Copied != 0 || again.Present != first.Copied {
		t.Fatalf("restored %+v, copied %+v and then %+v", r.Restored, first, again)
	}
	patience.Until(t, "the retry of an old deposit", func() bool {
		res, _ := c.Deposit(t.Context(), &edgereelv1.DepositRequest{Wallet: l.wallets[anna], TransactionId: "bank-transfer-20", AmountMinor: 10, Currency: "EUR"})
		return res.GetRepeat()
	})
	if tier.Size(false, true) {
		patience.Until(t, "a complete ledger", func() bool {
			return cli.Main(loopback.Context(t), []string{"ledger", "verify", "--cluster", c.file}, strings.NewReader(""), io.Discard, io.Discard) == 0
		})
		c.run("backup", "now")
		c.stop()
		(&damage{lost: l, t: t}).remove("prod")
		l.refuses(t, cli.ExitFailed, "has been used before", "prod", "--yes", "--segments", "1")
	}
}

func testDrillSamplesHistory(t *testing.T, l lost) {
	report := runJSON[drill.Report](t, 0, l.command("drill", "--segments", "1")...)
	if !slices.ContainsFunc(report.Phases, func(p drill.Phase) bool { return strings.Contains(p.Detail, "older segments") }) {
		t.Errorf("the report does not say what was sampled: %+v", report.Phases)
	}
	old := l.manifests(t, backup.KindSegment)[1]
	for want, seed := range map[string]func(*damage){
		"corrupt_object":  func(d *damage) { d.flip(old) },
		"missing_segment": func(d *damage) { d.remove(old.Name) },
	} {
		d := newDamage(t, l)
		seed(d)
		if got := runJSON[drill.Report](t, cli.ExitVerdict, d.command("drill", "--segments", "1")...); got.Failure != want {
			t.Errorf("the drill failed with %s, want %s", got.Failure, want)
		}
	}
}
