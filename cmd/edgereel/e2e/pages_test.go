//go:build unix

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/inputs"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

const webFolder = "../../../web"

var (
	printedLink   = regexp.MustCompile(`http://127\.0\.0\.1:\d+/#key=\w+`)
	printedClient = regexp.MustCompile(`new Player\(.*\)\n`)
	pageFigure    = regexp.MustCompile(`(?m)^# .* ms$`)
)

// pageTests gives a function that runs a file of web/test against the address that a program has printed.
func pageTests(t *testing.T) func(p *process, file string, env ...string) {
	t.Helper()
	node, chromium := clientTool(t, "node"), clientTool(t, "chromium")
	clientTool(t, webFolder+"/node_modules/.bin/playwright-core")
	inputs.Files(t, webFolder+"/test", webFolder+"/src", webFolder+"/package.json", webFolder+"/package-lock.json", "../../../games/harbor-lines/rules.json")
	inputs.Variables("EDGEREEL_PAGE_SEED", "EDGEREEL_PAGE_MOVES", "EDGEREEL_SCREENSHOTS", "EDGEREEL_LONG")
	declareTypeScriptClient(t)
	return func(p *process, file string, env ...string) {
		t.Helper()
		poll.UntilOrReport(t, p.stderr.String, 2*time.Minute, func() bool { return printedLink.MatchString(p.stdout.String()) })
		cmd := exec.CommandContext(t.Context(), node, "--test", "--test-reporter=tap", "test/"+file)
		cmd.Dir = webFolder
		cmd.Env = append(append(os.Environ(), env...), "EDGEREEL_CHROMIUM="+chromium, "EDGEREEL_LINK="+printedLink.FindString(p.stdout.String()))
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Errorf("%s: %v\n%s", file, err, out)
		}
		for _, figure := range pageFigure.FindAll(out, -1) {
			t.Logf("%s", figure)
		}
	}
}

func TestPages(t *testing.T) {
	tier.CI(t)
	pages(t, "20")
}

// TestLong_Pages has a ledger of 10,000 rounds, and audits more views.
func TestLong_Pages(t *testing.T) {
	tier.Long(t)
	pages(t, "10000")
}

// TestLong_PagesPlayers covers launches, reloads, rules and rejections on the reference page.
func TestLong_PagesPlayers(t *testing.T) {
	tier.Long(t)
	run := pageTests(t)
	c := startCluster(t, t.TempDir())
	c.awaitActivation()
	run(c.dev, "players.test.js", "EDGEREEL_TRUSTED_KEYS="+c.trustedKeys(t, "browser"))
}

// TestLong_PagesVisit covers confirmations, rules, the history and the lobby's messages, and
// gives every built-in game random input.
func TestLong_PagesVisit(t *testing.T) {
	tier.Long(t)
	run := pageTests(t)
	c := startCluster(t, t.TempDir())
	c.awaitActivation()
	run(c.dev, "visit.test.js")
	run(c.dev, "random-input.test.js")
}

// TestLong_PagesPrizes covers bonuses that play on, the reasons for a stop, jackpots, notices and the stake.
func TestLong_PagesPrizes(t *testing.T) {
	tier.Long(t)
	run := pageTests(t)
	c := startCluster(t, t.TempDir())
	c.awaitActivation()
	run(c.dev, "bonus.test.js")
	run(c.dev, "jackpot.test.js")
	run(c.dev, "notices.test.js")
	run(c.dev, "stake.test.js")
}

func pages(t *testing.T, rounds string) {
	run := pageTests(t)
	c := startCluster(t, t.TempDir())
	c.awaitActivation()
	c.ask(new(any), "play", "--game", "lantern-ways", "--players", "3", "--stake", "10", "--rounds", rounds)
	auditor := c.runAny("cluster", "issue-token", "ann", "--role", "auditor", "--all-brands", "--config", filepath.Join(c.dir, "nodes", "eu-west-1", "node.yaml"))
	env := []string{"EDGEREEL_TRUSTED_KEYS=" + c.trustedKeys(t, "browser"), "EDGEREEL_AUDITOR_TOKEN=" + strings.TrimSpace(auditor.stdout), "EDGEREEL_ROUNDS=" + rounds}
	for _, file := range []string{"play.test.js", "console.test.js", "language.test.js"} {
		run(c.dev, file, env...)
		for _, n := range c.file.Nodes {
			c.awaitCaughtUp(n.Node)
		}
	}
	run(c.dev, "reload.test.js", env...)
	c.releaseStakeGame(stakePublication(t), "zinc-mine", "stake-engine-sdk", "--hold-wins")
	run(c.dev, "stake-engine-sdk.test.js", env...)
	c.ask(new(any), "ledger", "verify")
}

// Storm Peak has a unit stake, and offers four actions at once.
func TestLong_PagesStormPeak(t *testing.T) {
	tier.Long(t)
	run := pageTests(t)
	module, err := filepath.Abs("../../../games/storm-peak/storm-peak.wasm")
	if err != nil {
		t.Fatal(err)
	}
	c := &cluster{t: t, bin: program(t), home: t.TempDir()}
	preview := launch(t, c.command("studio", "preview", module, "--rules", filepath.Join(filepath.Dir(module), "rules.json")), syscall.SIGTERM)
	run(preview, "storm-peak.test.js")
	run(preview, "random-input.test.js")
}

// TestLong_PagesHoldAndWin plays a bonus of the Rust kit's template with held symbols.
func TestLong_PagesHoldAndWin(t *testing.T) {
	tier.Long(t)
	run := pageTests(t)
	clientTool(t, "cargo")
	c := &cluster{t: t, bin: program(t), home: t.TempDir()}
	dir := filepath.Join(c.home, "coins")
	runIn(t, c.home, nil, c.bin, "studio", "init", "--lang", "rust", "--template", "hold", "coins")
	runIn(t, dir, nil, c.bin, "studio", "build")
	preview := c.command("studio", "preview", filepath.Join(dir, "game.wasm"), "--rules", filepath.Join(dir, "rules.json"))
	run(launch(t, preview, syscall.SIGTERM), "hold.test.js")
}

// The Go kit's example brings a runtime, so the page needs its constant system too. This
// browser trusts no key of ours, as a newcomer's does not.
func TestPages_Preview(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	run := pageTests(t)
	module, err := filepath.Abs("../../../sdk/go/example/example.wasm")
	if err != nil {
		t.Fatal(err)
	}
	c := &cluster{t: t, bin: program(t), home: t.TempDir()}
	p := launch(t, c.command("studio", "preview", module), syscall.SIGTERM)
	poll.UntilOrReport(t, p.stderr.String, 2*time.Minute, func() bool { return printedClient.MatchString(p.stdout.String()) })
	run(p, "preview.test.js", "EDGEREEL_PRINTED_CLIENT="+printedClient.FindString(p.stdout.String()))
	signalPID(t, p.pid(), syscall.SIGINT)
	if !p.await(time.Minute) || p.code() != 0 {
		t.Errorf("Ctrl-C does not end it with 0: %s", p.stderr.String())
	}
}
