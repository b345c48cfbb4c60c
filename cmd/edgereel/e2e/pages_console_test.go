//go:build unix

package e2e

import (
	"database/sql"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	_ "modernc.org/sqlite" // registers the driver

	"github.com/edgereel/edgereel/testkit/inputs"
	"github.com/edgereel/edgereel/testkit/tier"
)

// consoleTokens issues tokens, and returns the environment that passes them to a page test.
func (c *cluster) consoleTokens(t *testing.T, argsByName map[string]string) []string {
	t.Helper()
	env := []string{"EDGEREEL_TRUSTED_KEYS=" + c.trustedKeys(t, "browser")}
	for name, args := range argsByName {
		issued := c.runAny(strings.Fields("cluster issue-token " + args)...)
		if issued.code != 0 {
			t.Fatalf("cluster issue-token %s: %s", args, issued.stderr)
		}
		env = append(env, "EDGEREEL_"+name+"_TOKEN="+strings.TrimSpace(issued.stdout))
	}
	return env
}

// TestPages_SupportAgent covers the view of a round, and the console with narrow roles at a brand that requires signatures.
func TestPages_SupportAgent(t *testing.T) {
	tier.CI(t)
	run := pageTests(t)
	c := startCluster(t, t.TempDir())
	c.awaitActivation()
	inputs.Files(t, "../../../docs/reference/access.md")
	env := c.consoleTokens(t, map[string]string{
		"SUPPORT":    "carla --operator demo --role support --login",
		"PROMOTIONS": "pat --operator demo --role read-players,promotions",
		"REPORTS":    "fay --operator demo --role reports",
		"AUDITOR":    "demo --role auditor",
		"OPERATOR":   "lee --operator demo --role operator,auditor",
		"PORTAL":     "portal --operator demo --role support,staff-tokens --for 9h",
	})
	run(c.dev, "history.test.js", env...)
	run(c.dev, "agent.test.js", env...)

	h, dir := &hosts{cluster: c}, t.TempDir()
	h.ok(c.runAny("cluster", "login", h.ok(c.run("cluster", "issue-token", "lead", "--operator", "demo", "--role", "support,staff-tokens", "--for", "9h", "--login")), "--out", dir))
	file := filepath.Join(dir, "cluster.json")
	for life, shortened := range map[string]bool{"8h": false, "10h": true} {
		r := c.runAny("cluster", "issue-token", "maya", "--operator", "demo", "--role", "support", "--for", life, "--cluster", file)
		if r.code != 0 || strings.Contains(r.stderr, "sooner than requested") != shortened {
			t.Errorf("a token for %s: exit code %d: %s", life, r.code, r.stderr)
		}
	}
	if shown := h.ok(c.runAny("wallet", "show", c.file.Players[0].Wallet, "--cluster", file)); !strings.Contains(shown, "can start a paid round in every game") {
		t.Errorf("wallet show does not say that the player can play:\n%s", shown)
	}
}

// TestLong_PagesBackOffice covers the console's Support and Reports pages with two brands.
func TestLong_PagesBackOffice(t *testing.T) {
	tier.Long(t)
	run := pageTests(t)
	c := startCluster(t, t.TempDir())
	c.awaitActivation()
	c.ask(new(any), "operator", "create", "zenith", "--jurisdiction", "demo", "--reason", "test")
	env := c.consoleTokens(t, map[string]string{
		"OPERATOR": "support --operator demo --role operator",
		"AUDITOR":  "compliance --operator demo --role auditor",
		"ZENITH":   "zenith --role operator",
		"STUDIO":   "finance --studio edgereel --role studio",
		"CLUSTER":  "regulator --role auditor --all-brands",
	})
	run(c.dev, "support.test.js", env...)

	db, err := sql.Open("sqlite", filepath.Join(c.dir, "dev-analytics", "analytics.db")+"?_pragma=busy_timeout(30000)")
	if err != nil {
		t.Fatal(err)
	}
	_, err = db.ExecContext(t.Context(), string(readFile(t, webFolder+"/test/history.sql")))
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	run(c.dev, "reports.test.js", env...)
}

func TestLong_PagesWithoutReports(t *testing.T) {
	tier.Long(t)
	run := pageTests(t)
	c := startClusterOf(t, program(t), t.TempDir(), nil, "--no-reports")
	c.awaitActivation()
	run(c.dev, "no-reports.test.js")
}
