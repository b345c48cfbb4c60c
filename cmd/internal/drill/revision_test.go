package drill_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

// A wrong pay table is accepted and rolled back, while a later revision still contains it.
func TestRevision_IsReviewedAgainstWhatItReplaces(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		const files, release = "../../edgereel/e2e/testdata/release/comet-spins-1.1.0", game + "@1.1.0"
		dir, key, rules := t.TempDir(), filepath.Join(t.TempDir(), "studio.key"), filepath.Join(t.TempDir(), "rules.json")
		run(t, 0, "cluster", "init", "--offline", "--plan", writePlan(t, "prod", ""), "--out", dir)
		for _, name := range regions {
			path := filepath.Join(dir, "nodes", name, "node.yaml")
			check(t, os.WriteFile(path, append(must(os.ReadFile(path))(t), `limits: {rtp_margin: "0.1"}`...), 0o600))
		}
		c := startCluster(t, dir)
		run(t, 0, "studio", "keys", "new", "--out", key)
		c.run("studio", "keys", "add", "--studio", "edgereel", "--public", key+".pub", "--person", "root", "--reason", "new key")
		studio := func(code int, args ...string) string {
			t.Helper()
			out, messages := run(t, code, slices.Concat([]string{"studio"}, args, []string{"--cluster", c.file})...)
			return messages + out
		}
		original := string(must(os.ReadFile("../../../games/comet-spins/rules.json"))(t))
		push := func(code int, oldAndNew ...string) string {
			t.Helper()
			check(t, os.WriteFile(rules, []byte(strings.NewReplacer(oldAndNew...).Replace(original)), 0o600))
			return studio(code, "push", files+".wasm", "--par", files+".json", "--rules", rules, "--studio", "edgereel", "--key", key, "--rounds", "3e4", "--person", "ann")
		}
		ben := func(code int, command, revision string, flags ...string) string {
			t.Helper()
			return studio(code, append([]string{command, release + revision, "--person", "ben", "--reason", "read"}, flags...)...)
		}
		want := func(out string, parts ...string) string {
			t.Helper()
			for _, part := range parts {
				if !strings.Contains(out, part) {
					t.Fatalf("the output lacks %q:\n%s", part, out)
				}
			}
			return out
		}
		toAccept := func(out string) string {
			return regexp.MustCompile(`--accept ([0-9a-f]{12})|$`).FindStringSubmatch(out)[1]
		}
		want(push(0), "of the pay table's 26 prizes")
		ben(0, "approve", "")
		ben(0, "promote", "")

		const prize, wrongPrize, rightRow, wrongRow = `"100"`, `"900"`, "100× for 5", "900× for 5"
		const mismatch = `promise 900 times the stake for 5 of "sun", but the game pays 100`
		mistaken := push(cli.ExitVerdict, prize, wrongPrize)
		report := toAccept(want(mistaken, "+r1 needs review", rightRow, wrongRow, mismatch))
		ben(0, "approve", "+r1", "--accept", report)
		ben(0, "promote", "+r1")
		recheck := []string{"check", release, "--rounds", "2e4", "--margin", "0.5", "--max-leaves", "1"}
		want(studio(cli.ExitUnproved, recheck...), mismatch, "is in play with a pay table that it does not pay")
		check(t, os.WriteFile(rules, []byte(original), 0o600))
		want(studio(0, append(recheck, "--rules", rules)...), "of the pay table's 26 prizes")

		reworded := push(cli.ExitVerdict, prize, wrongPrize, "is wild", `is \u202bwild`)
		want(reworded, "+r2 needs review", mismatch, "old   The comet is wild", `new   The comet is \u202bwild`)
		want(ben(0, "approve", "+r2", "--accept", report, "--json"), `"compared_with":"1.1.0+r1"`, `"old_text":"The comet is wild`)
		want(push(cli.ExitVerdict), "+r3 needs review", "compared with those of 1.1.0+r1") // the original files

		ben(0, "rollback", "+r1")
		want(push(0), release+" is live")
		want(ben(cli.ExitFailed, "promote", "+r2"), "needs a new review")
		want(ben(cli.ExitFailed, "approve", "+r2", "--accept", report), "not its current comparison")
		comparison := toAccept(want(studio(0, "show", release+"+r2"), "pay_table[1] (material)", wrongRow, "but players now get 1.1.0\n"))
		want(ben(cli.ExitFailed, "approve", "+r2"), wrongRow, "--accept "+comparison)
		ben(0, "approve", "+r2", "--accept", comparison)
		want(ben(0, "promote", "+r2"), "+r2 is live")
		want(studio(0, "show", release+"+r2"), mismatch)

		want(push(cli.ExitVerdict), "+r4 needs review") // r3 is outdated
		ben(0, "approve", "+r4", "--accept", report)
		ben(0, "promote", "+r4")
		want(studio(0, "show", release+"+r4"), "compared with those of 1.1.0+r2", rightRow)
	})
}
