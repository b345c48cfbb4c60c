package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/binaries"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

const gameDayPage = "operate/game-day.md"

func chaosProgram(t *testing.T) string {
	t.Helper()
	return binaries.Path(t, "edgereel-chaos")
}

// gameDayBlocks joins the blocks of one language in a section of the guide.
func gameDayBlocks(t *testing.T, title, language string) (text string) {
	t.Helper()
	for _, rest := range strings.Split(guideSection(t, gameDayPage, title), "```"+language+"\n")[1:] {
		lines, _, _ := strings.Cut(rest, "```")
		text += lines
	}
	if text == "" {
		t.Fatalf("the section %q has no %s block", title, language)
	}
	return text
}

func gameDayScript(t *testing.T, title string) string {
	t.Helper()
	return gameDayBlocks(t, title, "sh")
}

// installOnHosts starts the cluster of the installation guide with a network namespace for each
// node. It returns a function that starts a script on the administrator's host, whose ssh enters those namespaces.
func installOnHosts(t *testing.T) func(script string) *process {
	t.Helper()
	hub, admin, tools := newHub(t), newReader(t, program(t)), t.TempDir()
	start := func(script string) *process {
		return hub.launch(admin.command(block{script: fmt.Sprintf("PATH=%s:%s:$PATH; exec 2>&1\n%s", tools, filepath.Dir(chaosProgram(t)), script)}, "EDGEREEL_CLUSTER=prod/cluster.json"))
	}
	plan, hosts, ssh := pageBlocks(t, "operate/install.md", "Create a cluster")[0].script, map[string]netHost{}, "#!/bin/sh -eu\ncase $1 in\n"
	for i, n := range plannedNode.FindAllStringSubmatch(plan, -1) {
		ip := fmt.Sprint("192.0.2.", 11+i)
		plan, hosts[n[1]] = strings.ReplaceAll(plan, n[2], ip+":7443"), hub.connect(ip)
		ssh += fmt.Sprintf("%s) pid=%d;;\n", n[1], hosts[n[1]].holder.pid())
	}
	ssh += "esac\nshift 2 # the host and sudo\nexec nsenter --target \"$pid\" --net \"$@\"\n"
	if err := os.WriteFile(filepath.Join(tools, "ssh"), []byte(ssh), 0o700); err != nil {
		t.Fatal(err)
	}
	succeeds(t, start(plan))
	for name, host := range hosts {
		host.launch(admin.command(block{kind: "node", script: "edgereel node --config prod/nodes/" + name + "/node.yaml"}))
	}
	succeeds(t, start("until edgereel doctor; do sleep 1; done\n"+firstPlayers.script))
	return start
}

// TestLong_GameDay follows the game day guide on production nodes. TestLong_Kubernetes runs its remaining section.
func TestLong_GameDay(t *testing.T) {
	tier.Long(t)
	if _, err := exec.LookPath("nft"); err != nil {
		lacking(t, "install nftables: %v", err)
	}
	start, brand := installOnHosts(t), gameDayScript(t, "Create a brand for tests")
	// A brand for each further run saves the wait for the previous run's lock.
	startAs := func(name, script string) *process { return start(strings.ReplaceAll(brand, "gameday", name) + script) }
	awaitOutput := func(p *process, text string) {
		poll.UntilOrReport(t, p.stdout.String, 2*time.Minute, func() bool { return strings.Contains(p.stdout.String(), text) })
	}
	wantAborted := func(p *process, patterns ...string) {
		t.Helper()
		if !p.await(commandLimit) || p.code() != 13 {
			t.Fatalf("the run was not aborted:\n%s", p.stdout.String())
		}
		wantOutput(t, p.stdout.String(), patterns...)
	}
	const (
		live      = "exec edgereel-chaos live --token chaos.token --confirm prod "
		cut, heal = "ssh eu-west-1 sudo nft -f - <cut.nft", "ssh eu-west-1 sudo nft -f - <heal.nft"
	)

	out := succeeds(t, start(brand+gameDayScript(t, "Cut off a region")+"test -s region-lost/report.html; edgereel-chaos verify region-lost >/dev/null"))
	t.Log(out)
	wantOutput(t, out, "eu-west-1 was unreachable", `took back .* wallets\n`, "starts lose-region: black_hole of eu-west-1 for 20 s", "ended: pass", "!arning")
	for line := range strings.Lines(gameDayBlocks(t, "Cut off a region", "text")) {
		if line != "...\n" && !strings.Contains(out, line) {
			t.Errorf("the commands did not print %q", line)
		}
	}

	wantAborted(startAs("idle", live+"lose-region.yaml --out idle --inject true --heal true"), "no visible effect on eu-west-1", `\naborted\. `)

	interrupted := startAs("interrupted", "sed 's/for: 20s/for: 10m/' lose-region.yaml >long.yaml\n"+live+"long.yaml --out long --inject '"+cut+"' --heal '"+heal+"'")
	succeeds(t, start("until ssh eu-west-1 sudo nft list table inet gameday; do sleep 1; done"))
	signalPID(t, interrupted.pid(), syscall.SIGINT)
	wantAborted(interrupted, "all faults have been healed", `took back .* wallets\n`, `\naborted\. The report is long/report.html`)
	wantOutput(t, succeeds(t, start("test -s long/report.html; ssh eu-west-1 sudo nft list ruleset")), "!gameday")

	watching := start(strings.Join(strings.SplitAfter(brand, "\n")[2:], "") + strings.Replace(gameDayScript(t, "Watch somebody else's fault"), "length: 5m", "length: 20s", 1))
	awaitOutput(watching, "watching for")
	succeeds(t, start(cut))
	awaitOutput(watching, "a fault of eu-west-1 is visible")
	succeeds(t, start(heal))
	wantOutput(t, succeeds(t, watching), `black_hole +eu-west-1 `, `\npass\. `, "!other players")

	usedBrand := "edgereel-chaos token --keys prod/keys/tokens.json >trial.token; edgereel-chaos live watch.yaml --token trial.token"
	wantOutput(t, succeeds(t, start(usedBrand)), "Cluster: prod", "Warning: the brand trial has other players", "Nothing was done")
}
