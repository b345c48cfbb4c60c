//go:build unix

package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
)

// TestJackpotCommands wins the pool of a dev cluster, ends it, and moves its money to another.
func TestJackpotCommands(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	c := startClusterOf(t, program(t), t.TempDir(), nil, "--jackpot")
	expect := func(code int, pattern, command string, more ...string) string {
		t.Helper()
		r := c.runAny(append(strings.Fields(command), more...)...)
		if r.code != code || !regexp.MustCompile(pattern).MatchString(r.stdout+r.stderr) {
			t.Fatalf("%s exited with %d, want %d and %q:\n%s%s", command, r.code, code, pattern, r.stdout, r.stderr)
		}
		return r.stdout
	}
	set := func(code int, pattern, catalogue string, flags ...string) {
		t.Helper()
		path := filepath.Join(c.home, "catalogue.yaml")
		if err := os.WriteFile(path, []byte(catalogue), 0o600); err != nil {
			t.Fatal(err)
		}
		expect(code, pattern, "operator catalogue set demo --reason test", append(flags, path)...)
	}
	// At this stake, only one round in 600 misses the mini pot. One in 170,000 wins the grand one.
	expect(0, `won .* \(jackpot [\d.]+ EUR\)`, "play --game harbor-lines --stake 600 --rounds 5")
	expect(0, `pay_jackpot .*jackpot demo/mini 0\.1\d EUR`, "wallet statement", c.file.Players[0].Wallet)
	expect(0, `demo/mini +active +0\.1\d EUR .* 0\.032`, "operator jackpots list")

	const adjust = "operator jackpots adjust demo --reason test --amount 5000 "
	expect(2, "--to to add it", adjust+"--id a --person ann")
	expect(1, `no pot "demo/major"`, adjust+"--id a --person ann --to demo/major")
	expect(0, "waits for a second approver: 50.00 EUR", adjust+"--id a --person ann --to demo/grand")
	expect(0, "adjustment a of demo waits", "operator jackpots list")
	expect(0, `"applied":true`, adjust+"--id a --person ben --to demo/grand --json")

	original := expect(0, "id: demo", "operator catalogue show")
	set(0, "keeps its jackpots", "games: [{game: harbor-lines}]")
	renamed := strings.Replace(original, "id: demo", "id: gold", 1)
	set(1, "would remove them from operator demo: demo/grand", renamed)
	set(0, "demo/grand has ended", renamed, "--allow-removal", "demo/grand,demo/mini")
	set(1, "has ended with", original)
	if out := c.runAny("doctor").stdout; !strings.Contains(out, "tier grand has ended with 50.") {
		t.Errorf("doctor does not report the ended pot:\n%s", out)
	}
	for _, person := range []string{"ann", "ben"} {
		expect(0, "from demo/grand to gold/grand", adjust+"--id b --from demo/grand --to gold/grand --person", person)
	}
	expect(0, `(?s)gold/grand +active +550\.00 EUR +50\.00 EUR.*demo/grand +ended +- +0\.`, "operator jackpots list demo")
}
