//go:build unix

package e2e

import (
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestLong_OlderClusterStopsUpgradesAndStarts tries both ways to roll a cluster of v0.7.0, and then
// takes the steps that it is told.
func TestLong_OlderClusterStopsUpgradesAndStarts(t *testing.T) {
	tier.Long(t)
	const page, voter = "docs/operate/older-clusters.md", "eu-west-1"
	dir := t.TempDir()
	old := startClusterOf(t, released.V070.Program(t), dir, nil)
	old.awaitActivation()
	playAndVerify := func(c *cluster) {
		t.Helper()
		p := c.play(30, 3)
		c.verify(p, p.finish(0))
	}
	playAndVerify(old)

	today := *old
	today.bin = program(t)
	pid, h := old.pidOf(voter), &hosts{cluster: &today}
	h.refused(today.run("cluster", "upgrade", "--to", programRelease, "--dry-run"), page)
	h.refused(today.run("cluster", "upgrade", "--to", programRelease, "--restart", "exit 3"), page)
	if old.pidOf(voter) != pid {
		t.Fatal("the refused upgrade has restarted a node")
	}

	old.restart(voter, today.bin)
	poll.Until(t, "the steps in the node's log", time.Minute, func() bool { return strings.Contains(string(readFile(t, old.logFile(voter))), page) })
	s := newScript(&today)
	poll.UntilOrReport(t, func() string { return "the node does not refuse calls" }, time.Minute, func() bool {
		_, response := s.call(question{call: "OperatorService/OpenWallet", body: `{"player":"p","currency":"EUR","home_region":"eu-west"}`})
		return strings.Contains(response, "not_activated") && strings.Contains(response, page)
	})
	old.play(30, 3).finish(0)
	old.restart(voter, old.bin)
	old.awaitCaughtUp(voter)
	playAndVerify(old)

	// An abandoned upgrade leaves holds, which must not keep the cluster below the floor.
	for _, caller := range old.nodes {
		_, err := caller.Hold(t.Context(), true)
		h.must(err)
	}
	old.stop()
	h = &hosts{cluster: startCluster(t, dir)}
	playAndVerify(h.cluster)
	if advice := h.run("doctor").stdout; !strings.Contains(advice, "edgereel cluster activate") {
		t.Errorf("doctor does not ask for the activation:\n%s", advice)
	}
	h.ok(h.run("cluster", "activate", "--approvals", "by-name"))
	playAndVerify(h.cluster)
}
