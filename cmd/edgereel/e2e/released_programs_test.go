//go:build unix

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestReleased_ProgramsAfterUpgrade upgrades and activates a cluster of the latest release, and then uses
// that release's verifiers and clients. A casino cannot upgrade those of its auditors and players.
func TestReleased_ProgramsAfterUpgrade(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	r := released.Latest()
	h := &hosts{cluster: startClusterOf(t, r.Program(t), t.TempDir(), nil, "--no-reports", "--shards", "3")}
	h.setCappedPool()
	h.playAndAudit(r.Program(t))

	h.bin = program(t)
	h.refused(h.run("cluster", "upgrade", "--to", programRelease, "--dry-run", "--check", `test "$NODE" != us-east-1`), "failed for us-east-1")
	h.upgrade(programRelease, h.bin, "100ms")
	h.ok(h.run("cluster", "activate"))
	h.expectOutput("restarted nothing", "cluster", "upgrade", "--to", programRelease, "--restart", "false")
	h.refused(h.run("cluster", "upgrade", "--to", r.Version, "--dry-run"), "is activated")
	h.ok(h.run("cluster", "rebalance", "--home", "3=eu-west", "--add-shards", "ap-south=1", "--pause", "1ms", "--yes"))

	h.playAndAudit(h.bin)
	h.playAndAudit(r.Program(t))
	t.Run("TypeScript client", func(t *testing.T) { runReleasedClient(t, r, h.cluster) })
	h.expectLostPinsNamed()
	h.bin = r.Program(t)
	h.expectOutput(cappedTierName, "operator", "catalogue", "show", "demo")
	h.adoptArea()
}

// adoptArea checks that a release's commands can put the upgraded cluster into an area, and that its
// verifier reads the journals once a brand has been created there.
func (h *hosts) adoptArea() {
	h.ok(h.run("cluster", "rebalance", "--area", "world="+strings.Join(devRegions, ","), "--pause", "0s", "--yes"))
	h.ok(h.run("operator", "create", "terra", "--jurisdiction", "demo", "--area", "world", "--reason", "contract"))
	h.ok(h.run("ledger", "verify"))
}

// setCappedPool adds a tier whose pot drops every few rounds.
func (h *hosts) setCappedPool() {
	path := filepath.Join(h.t.TempDir(), "jackpots.yaml")
	write(h.t, path, []byte(`jackpots: [{id: gold, currency: EUR, games: [harbor-lines], tiers: [{name: grand, rate_ppm: 20000, seed_minor: 1, cap_minor: 101, display_name: `+cappedTierName+`}]}]`))
	h.ok(h.run("operator", "catalogue", "set", "demo", path, "--reason", "launch"))
}

func (h *hosts) expectOutput(want string, args ...string) {
	h.t.Helper()
	if out := h.ok(h.run(args...)); !strings.Contains(out, want) {
		h.t.Errorf("%q does not print %q:\n%s", args, want, out)
	}
}

// playAndAudit plays in every region with a binary's Go client, and runs all its verifiers.
func (h *hosts) playAndAudit(bin string) {
	h.t.Helper()
	defer func(own string) { h.bin = own }(h.bin)
	h.bin = bin
	dir := h.t.TempDir()
	history, proof, record := filepath.Join(dir, "history.jsonl"), filepath.Join(dir, "proof.json"), filepath.Join(dir, "round.json")
	module, err := filepath.Abs("../../../games/harbor-lines/harbor-lines.wasm")
	h.must(err)
	h.awaitCheckpoints()
	var played struct {
		LastRound string `json:"last_round"`
	}
	h.ask(&played, "play", "--game", "harbor-lines", "--rounds", "27", "--players", "9", "--history", history)
	h.ok(h.run("ledger", "verify"))
	h.ok(h.run("ledger", "verify", "--history", history))
	h.ok(h.run("ledger", "watch", filepath.Join(dir, "watch")))
	h.ok(h.run("round", "verify", "--module", module, "--round", played.LastRound))
	write(h.t, proof, []byte(h.ok(h.run("ledger", "export-round", played.LastRound, "--proof"))))
	h.ok(h.runAny("round", "verify", "--module", module, "--record", proof, "--keys", filepath.Join(dir, "watch", "keys")))
	write(h.t, record, []byte(h.ok(h.run("ledger", "export-round", played.LastRound, "--json"))))
	h.ok(h.runAny("studio", "replay", "--module", module, "--record", record))
	if got := released.Read[struct{ Algorithm int }](h.t, record).Algorithm; got != 2 {
		h.t.Fatalf("round %s has draw algorithm %d, want 2", played.LastRound, got)
	}
}

// runReleasedClient runs the cluster tests of a release's TypeScript client.
func runReleasedClient(t *testing.T, r released.Release, c *cluster) {
	t.Helper()
	tsc, dir := clientTool(t, typeScriptClient+"/node_modules/.bin/tsc"), t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(r.Source(t), "sdk", "client", "typescript"))); err != nil {
		t.Fatal(err)
	}
	runIn(t, dir, nil, tsc)
	env := []string{"EDGEREEL_CLUSTER=" + c.file.Path, "NODE_EXTRA_CA_CERTS=" + filepath.Join(c.dir, "ca", "ca.pem")}
	runIn(t, filepath.Join(dir, "test"), env, clientTool(t, "node"), "--test", "cluster.test.js")
}

// expectLostPinsNamed removes a pin, which the response and the audit log must name.
func (h *hosts) expectLostPinsNamed() {
	s := newScript(h.cluster)
	const body = `{"operator":"demo","catalogue":{"games":[{"game":"harbor-lines"%s}]},"allow_removal":["games/harbor-lines/version"],"reason":"edit"}`
	s.ask(question{call: "BrandService/SetBrand", body: fmt.Sprintf(body, `,"version":"1.0.0"`)})
	if res := fmt.Sprint(s.ask(question{call: "BrandService/SetBrand", body: fmt.Sprintf(body, "")})); !strings.Contains(res, "harbor-lines@1.0.0 was removed") {
		h.t.Errorf("the response does not name the pin: %s", res)
	}
	h.expectOutput("unpin=harbor-lines@1.0.0", "cluster", "audit-log")
}
