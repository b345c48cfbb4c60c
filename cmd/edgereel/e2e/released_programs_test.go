//go:build unix

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestReleased_ProgramsAfterUpgrade upgrades and activates a cluster of the latest release, and then uses
// that release's verifiers and clients. A casino cannot upgrade those of its auditors and players.
func TestReleased_ProgramsAfterUpgrade(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	useProgramsAfterUpgrade(t, released.Latest())
}

// TestLong_ReleasedProgramsAfterUpgrade is TestReleased_ProgramsAfterUpgrade for the older releases.
// Their clusters also switch the draw algorithm and the cap rule.
func TestLong_ReleasedProgramsAfterUpgrade(t *testing.T) {
	tier.Long(t)
	released.Older(t, released.V040, useProgramsAfterUpgrade)
}

func useProgramsAfterUpgrade(t *testing.T, r released.Release) {
	h := &hosts{cluster: startClusterOf(t, r.Program(t), t.TempDir(), nil, "--no-reports", "--shards", "3")}
	algorithm := 2
	switch r {
	case released.V040:
		algorithm = 1
	case released.V050:
		h.setCappedPool("")
	default:
		h.setCappedPool(", display_name: " + cappedTierName)
	}
	h.playAndAudit(r.Program(t), algorithm)

	h.bin = program(t)
	if r.Before(released.V060) {
		h.refused(h.run("cluster", "activate", "--approvals", "by-name", "--draw-algorithm", "2"), "nothing was changed")
	}
	h.refused(h.run("cluster", "upgrade", "--to", programRelease, "--dry-run", "--check", `test "$NODE" != us-east-1`), "failed for us-east-1")
	h.upgrade(programRelease, h.bin, "100ms", false)
	h.ok(h.run("cluster", "activate", "--approvals", "by-name"))
	h.expectOutput("restarted nothing", "cluster", "upgrade", "--to", programRelease, "--restart", "false")
	h.refused(h.run("cluster", "upgrade", "--to", r.Version, "--dry-run"), "is activated")
	h.ok(h.run("cluster", "rebalance", "--home", "3=eu-west", "--add-shards", "ap-south=1", "--pause", "1ms", "--yes"))

	h.playAndAudit(h.bin, algorithm)
	h.playAndAudit(r.Program(t), algorithm)
	t.Run("TypeScript client", func(t *testing.T) { runReleasedClient(t, r, h.cluster) })
	if advice := h.run("doctor").stdout; strings.Contains(advice, "--draw-algorithm 2") != (algorithm == 1) {
		t.Errorf("with draw algorithm %d, doctor reports:\n%s", algorithm, advice)
	}
	switch r {
	case released.V040:
		h.expectLostPinsNamed()
		h.switchDrawsBetweenRestores()
	case released.V050:
		h.nameTier(r.Program(t))
		h.switchCapRule()
	default:
		h.bin = r.Program(t)
		h.expectOutput(cappedTierName, "operator", "catalogue", "show", "demo")
		if r == released.V060 {
			h.switchToCapRule3(r.Program(t))
		} else {
			h.adoptArea()
		}
	}
}

// adoptArea checks that a release's commands can put the upgraded cluster into an area, and that its
// verifier reads the journals once a brand has been created there.
func (h *hosts) adoptArea() {
	h.ok(h.run("cluster", "rebalance", "--area", "world="+strings.Join(devRegions, ","), "--pause", "0s", "--yes"))
	h.ok(h.run("operator", "create", "terra", "--jurisdiction", "demo", "--area", "world", "--reason", "contract"))
	h.ok(h.run("ledger", "verify"))
}

// TestLong_ReleasedCommandsAfterAdoption uses the commands of v0.6.0, which know no areas.
func TestLong_ReleasedCommandsAfterAdoption(t *testing.T) {
	tier.Long(t)
	old, own := released.V060.Program(t), program(t)
	h := &hosts{cluster: startClusterOf(t, own, t.TempDir(), nil, "--no-reports", "--shards", "3")}
	h.awaitCheckpoints() // the newest ledger version is then active
	h.ok(h.run("cluster", "rebalance", "--area", "world="+strings.Join(devRegions, ","), "--pause", "0s", "--yes"))
	create := func(bin, warning string, args ...string) {
		t.Helper()
		h.bin = bin
		res := h.run(append([]string{"operator", "create", "--jurisdiction", "demo", "--reason", "contract"}, args...)...)
		if h.ok(res); !strings.Contains(res.stderr, warning) || warning == "" && strings.Contains(res.stderr, "warning") {
			t.Errorf("creating %s warns %q, want %q", args[0], res.stderr, warning)
		}
	}
	create(old, "warning: plain has no area", "plain")
	create(own, "warning: the verifiers of v0.6.0", "terra", "--area", "world")
	create(own, "", "luna", "--area", "world")
	create(old, "warning: later has no area", "later")
	h.bin = own
	h.expectOutput("demo, later, luna, plain, terra", "cluster", "status")
}

// nameTier checks that a binary without display names still verifies the ledger, and loses no name.
func (h *hosts) nameTier(old string) {
	own, saved := h.bin, filepath.Join(h.t.TempDir(), "catalogue.yaml")
	h.setCappedPool(", display_name: " + cappedTierName)
	h.bin = old
	write(h.t, saved, []byte(h.ok(h.run("operator", "catalogue", "show", "demo"))))
	h.ok(h.run("operator", "catalogue", "set", "demo", saved, "--reason", "unchanged"))
	h.ok(h.run("ledger", "verify"))
	h.bin = own
	h.expectOutput(cappedTierName, "operator", "catalogue", "show", "demo")
}

// switchToCapRule3 checks that the rounds of rules 2 and 3 verify in one pot, and that a binary of
// v0.6.0 accuses nobody.
func (h *hosts) switchToCapRule3(old string) {
	h.bin = program(h.t)
	h.ok(h.run("cluster", "activate", "--cap-rule", "3"))
	h.expectOutput("use cap rule 3", "cluster", "activate", "--cap-rule", "2")
	h.playAndAudit(h.bin, 2)
	h.playAndAudit(released.V070.Program(h.t), 2)
	h.bin = old
	h.ok(h.run("cluster", "activate", "--cap-rule", "2"))
	if res := h.run("ledger", "verify"); res.code != 11 || !strings.Contains(res.stdout+res.stderr, "too old to judge") {
		h.t.Errorf("the verifier of v0.6.0 returns %+v", res)
	}
}

// setCappedPool adds a tier whose pot drops every few rounds. It appends moreKeys to the tier's keys.
func (h *hosts) setCappedPool(moreKeys string) {
	path := filepath.Join(h.t.TempDir(), "jackpots.yaml")
	write(h.t, path, []byte(`jackpots: [{id: gold, currency: EUR, games: [harbor-lines], tiers: [{name: grand, rate_ppm: 20000, seed_minor: 1, cap_minor: 101`+moreKeys+`}]}]`))
	h.ok(h.run("operator", "catalogue", "set", "demo", path, "--reason", "launch"))
}

// switchCapRule checks that the rounds of both rules verify in one pot.
func (h *hosts) switchCapRule() {
	if advice := h.run("doctor").stdout; !strings.Contains(advice, "--cap-rule 2") {
		h.t.Errorf("with cap rule 1, doctor reports:\n%s", advice)
	}
	for range 2 {
		h.ok(h.run("cluster", "activate", "--cap-rule", "2"))
	}
	h.expectOutput("cap rule changed", "cluster", "audit-log")
	if advice := h.run("doctor").stdout; strings.Contains(advice, "--cap-rule") {
		h.t.Errorf("after the switch, doctor reports:\n%s", advice)
	}
	h.playAndAudit(h.bin, 2)
	h.playAndAudit(released.V060.Program(h.t), 2)
	h.expectOutput("how soon the shards learned", "ledger", "verify")
}

func (h *hosts) expectOutput(want string, args ...string) {
	h.t.Helper()
	if out := h.ok(h.run(args...)); !strings.Contains(out, want) {
		h.t.Errorf("%q does not print %q:\n%s", args, want, out)
	}
}

// playAndAudit plays in every region with a binary's Go client, and runs all its verifiers.
func (h *hosts) playAndAudit(bin string, algorithm int) {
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
	write(h.t, proof, []byte(h.ok(h.run("ledger", "round", played.LastRound, "--proof"))))
	h.ok(h.runAny("round", "verify", "--module", module, "--record", proof, "--keys", filepath.Join(dir, "watch", "keys")))
	write(h.t, record, []byte(h.ok(h.run("ledger", "round", played.LastRound, "--json"))))
	h.ok(h.runAny("studio", "replay", "--module", module, "--record", record))
	if got := released.Read[struct{ Algorithm int }](h.t, record).Algorithm; got != algorithm {
		h.t.Fatalf("round %s has draw algorithm %d, want %d", played.LastRound, got, algorithm)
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

// expectLostPinsNamed removes a pin.
func (h *hosts) expectLostPinsNamed() {
	s := newScript(h.cluster)
	const body = `{"operator":"demo","catalogue":{"games":[{"game":"harbor-lines"%s}]},"allow_removal":["games/harbor-lines/version"],"reason":"edit"}`
	s.ask(question{call: "BrandService/SetBrand", body: fmt.Sprintf(body, `,"version":"1.0.0"`)})
	if res := fmt.Sprint(s.ask(question{call: "BrandService/SetBrand", body: fmt.Sprintf(body, "")})); !strings.Contains(res, "harbor-lines@1.0.0 was removed") {
		h.t.Errorf("the response does not name the pin: %s", res)
	}
	h.expectOutput("unpin=harbor-lines@1.0.0", "cluster", "audit-log")
}

// switchDrawsBetweenRestores checks that a restore keeps algorithm 1, and later keeps the switch.
func (h *hosts) switchDrawsBetweenRestores() {
	expectInCopy := func(algorithm int) {
		h.ok(h.run("backup", "now"))
		restored := planHosts(h.t, h.bin, fmt.Sprint("copy-", algorithm))
		restored.restoreFrom(h.dir, "--as", "copy")
		restored.startRegions()
		restored.playAndAudit(h.bin, algorithm)
		for _, node := range restored.hand {
			node.end(h.t, syscall.SIGTERM)
		}
	}
	expectInCopy(1)
	for range 2 {
		h.ok(h.run("cluster", "activate", "--draw-algorithm", "2"))
	}
	h.expectOutput("draw algorithm changed", "cluster", "audit-log")
	h.playAndAudit(released.V050.Program(h.t), 2)
	expectInCopy(2)
}
