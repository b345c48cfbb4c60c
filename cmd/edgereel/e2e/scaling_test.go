//go:build unix

package e2e

import (
	"regexp"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// rebalanced is the --json output of cluster rebalance.
type rebalanced struct {
	State string
	Moves []struct{ Shard uint32 }
	Hosts []struct {
		Node   string
		Shards []uint32
	}
}

// A cluster that v0.2.0 founded goes through the commands of docs/operate/members.md.
func TestLong_ScalingCommands(t *testing.T) {
	tier.Long(t)
	h := startHostsOf(t, released.V020.Program(t), "raft: {snapshot_entries: 50, snapshot_check_ms: 500, trailing_entries: 50}\n")
	play := func() { h.ok(h.run("play", "--game", "harbor-lines", "--rounds", "600", "--players", "12")) }
	play()
	h.stopUpgradeStart()
	h.ok(h.run("cluster", "activate", "--approvals", "by-name"))
	for _, node := range []string{"eu-2", "us-2", "ap-2", "sa-1"} {
		h.join(node, "voter", "--empty")
	}
	h.awaitVoters(founders...)

	guide := guideSection(t, "operate/members.md", "Add voters") +
		guideSection(t, "reference/members.md", "Follow or stop the moves") +
		guideSection(t, "reference/members.md", "Add a home region") +
		guideSection(t, "operate/members.md", "Remove voters")
	commands := regexp.MustCompile(`(?m)^edgereel cluster re.*`).FindAllString(guide, -1)
	outputs := []string{"Nothing was changed", "Moves made: 3.", "is finished", "is finished", "without free slots", "ap-2, eu-2, us-2", "eu-2"}
	if len(commands) != len(outputs) {
		t.Fatalf("the guide has the commands %q", commands)
	}
	for i, command := range commands {
		r := h.run(strings.Fields(command)[1:]...)
		t.Logf("%s\n%s%s", command, r.stderr, r.stdout)
		if strings.Contains(command, "--add-shards") {
			h.refused(r, outputs[i])
		} else if !strings.Contains(h.ok(r), outputs[i]) {
			t.Fatalf("the output lacks %q", outputs[i])
		}
		if i == 1 {
			play()
			h.ok(h.run("ledger", "verify"))
		}
	}
	h.ok(h.run("cluster", "login"))

	// The moves go on after the command has given up, and a second command follows them.
	h.refused(h.run("cluster", "rebalance", "--drain", "sa-1,us-1", "--undrain", "us-2", "--home", "3=ap", "--yes", "--pause", "3s", "--timeout", "4s"), "the moves continue")
	var report rebalanced
	if h.ask(&report, "cluster", "rebalance"); report.State != "finished" || len(report.Moves) < 4 {
		t.Fatalf("the second command reports %+v", report)
	}
	h.awaitVoters("eu-1", "us-2", "ap-1")

	h.ok(h.run("cluster", "join", "--config", h.path("ap-2", "node.yaml"), "--replace", "ap-1"))
	h.ok(h.run("cluster", "decommission", "sa-1"))
	h.awaitVoters("eu-1", "us-2", "ap-2")
	play()
	h.ok(h.run("ledger", "verify"))
}
