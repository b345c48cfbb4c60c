package e2e

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"strings"

	"github.com/edgereel/edgereel/node/seamless/reconcile"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
)

// reconcileExport has the brand's staff compare the casino's file, in which one row names the wrong
// player. The outbox must be empty, and no restore may have lost a round.
func (d *day) reconcileExport() {
	if d.casino == nil {
		return
	}
	entries := append([]sandbox.Entry{}, d.casino.Entries()...)
	entries[0].Player = "somebody-else"
	var text bytes.Buffer
	d.must(sandbox.WriteCSV(&text, entries))
	path := filepath.Join(d.t.TempDir(), "export.csv")
	write(d.t, path, text.Bytes())
	compareAs := func(roles string, wantCode int) (report reconcile.Report) {
		login, dir := d.ok(d.run("cluster", "issue-token", "accountant", "--operator", daySeamlessOperator, "--role", roles, "--login")), d.t.TempDir()
		d.ok(d.runAny("cluster", "login", login, "--out", dir))
		r := d.runAny("operator", "reconcile", path, "--from", "24h ago", "--json", "--cluster", filepath.Join(dir, "cluster.json"))
		if err := json.Unmarshal([]byte(r.stdout), &report); err != nil || r.code != wantCode || report.Rows != len(entries) {
			d.t.Fatalf("%s: operator reconcile with %s exits with %d:\n%s%s", d.act, roles, r.code, r.stdout, r.stderr)
		}
		return report
	}
	if notes := compareAs("reports", 0).NotCompared; !strings.Contains(strings.Join(notes, " "), "read-players") {
		d.t.Errorf("%s: a token that cannot read players is told %q", d.act, notes)
	}
	if found := compareAs("reports,read-players", 10).Differences; len(found) != 1 || found[0].Kind != reconcile.PlayerDiffers || found[0].Line != 2 {
		d.t.Errorf("%s: the differences are %+v", d.act, found)
	}
}
