//go:build unix

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// TestUpgrade upgrades a cluster of the latest release to this build under play, rolls
// it back, and upgrades it again.
func TestUpgrade(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	rollThrough(t, released.Latest(), "500ms", 0)
}

// TestLong_Upgrade pauses longer between nodes, and logs what players experience.
func TestLong_Upgrade(t *testing.T) {
	tier.Long(t)
	rollThrough(t, released.Latest(), tier.Soak("3s", "15s"), tier.Soak(10*time.Second, time.Minute))
}

// TestLong_UpgradeFromV080 starts with a cluster that has not chosen its approvals.
func TestLong_UpgradeFromV080(t *testing.T) {
	tier.Long(t)
	rollThrough(t, released.V080, "500ms", 0)
}

// rollThrough starts a cluster of a release, rolls it to this build, back and forward
// again, and activates this build.
func rollThrough(t *testing.T, from released.Release, pause string, window time.Duration) {
	t.Helper()
	builds := map[string]string{from.Version: from.Program(t), programRelease: program(t)}
	// Each build has to read the other's snapshots too.
	c := startClusterOf(t, builds[from.Version], t.TempDir(), []string{"EDGEREEL_RAFT_SNAPSHOT_ENTRIES=200", "EDGEREEL_RAFT_SNAPSHOT_CHECK_MS=1000"})
	c.bin = builds[programRelease]
	h := &hosts{cluster: c}
	p := c.play(100_000_000, 3, "--pause", "20ms")
	figures := func(name string, do func()) {
		p.measure(name, window, func() {
			do()
			p.awaitSteps(3, 150, time.Now()) // longer than a shard waits before it activates
		})
	}
	figures("quiet", func() {
		h.refused(c.run("cluster", "upgrade", "--to", programRelease, "--restart", "exit 3"), "exit status 3")
		h.refused(c.run("cluster", "upgrade", "--to", programRelease, "--restart", "true", "--timeout", "3s"), "runs "+from.Version+", not")
	})
	checkpoint := filepath.Join(t.TempDir(), "checkpoint")
	h.ok(c.run("ledger", "verify", "--checkpoint", checkpoint))
	for _, to := range []string{programRelease, from.Version, programRelease} {
		figures("to "+to, func() { c.upgrade(to, builds[to], pause) })
		if to == from.Version { // this build's command also ends the hold of that release
			h.ok(c.run("cluster", "activate", "--approvals", "by-name"))
		}
	}
	if from == released.V080 {
		figures("unchosen", h.expectWaitForApprovals)
	}
	if r := c.run("doctor"); !strings.Contains(r.stdout, "edgereel cluster activate") {
		t.Errorf("the doctor does not name the hold:\n%s", r.stdout)
	}
	figures("activate", func() { h.ok(c.run("cluster", "activate", "--approvals", "by-token")) })
	h.refused(c.run("cluster", "activate", "--approvals", "by-name"), "cannot be undone")
	p.logWorst(window)
	h.rotate("seeds")
	signalPID(t, p.pid(), syscall.SIGINT)
	c.verify(p, p.finish(1))
	h.ok(c.run("ledger", "verify", "--checkpoint", checkpoint))
	c.downgradeAfterActivation(from)
}

// expectWaitForApprovals removes the hold, which nodes that were restarted by hand do not have. They
// must still wait for the choice of the approvals.
func (h *hosts) expectWaitForApprovals() {
	for _, n := range h.file.Nodes {
		h.must(os.Remove(filepath.Join(h.dir, "nodes", n.Node, "data", "upgrade.held")))
	}
	h.ok(h.run("operator", "set", "demo", "--second-approver", "true", "--reason", "payout policy"))
	h.refused(h.run("cluster", "activate"), "the servers and staff of demo")
}

// downgradeAfterActivation restarts a voter on a release. The voter must exit if the active
// ledger version is too new for it, and must otherwise keep replicating.
func (c *cluster) downgradeAfterActivation(to released.Release) {
	c.t.Helper()
	const voter = "eu-west-1"
	c.restart(voter, to.Program(c.t))
	if to.LedgerVersion == int(wallet.Version) {
		c.deposit(c.client, c.openPurse("latecomer"), 100)
		c.awaitCaughtUp(voter)
	} else if old := c.hand[voter]; !old.await(time.Minute) || old.code() == 0 {
		c.t.Errorf("%s still runs after the activation", to)
	}
}

// upgrade is the hosts' supervisor: it restarts each node that the command asks for.
func (c *cluster) upgrade(to, bin, pause string) {
	c.t.Helper()
	p := launch(c.t, c.command("cluster", "upgrade", "--to", to, "--pause", pause, "--restart", `echo "restart $NODE now"`,
		"--cluster", filepath.Join(c.dir, "cluster.json")), syscall.SIGKILL)
	done := map[string]bool{}
	poll.UntilOrReport(c.t, p.stderr.String, 5*time.Minute, func() bool {
		for name := range c.nodes {
			if !done[name] && strings.Contains(p.stderr.String(), "restart "+name+" now") {
				done[name] = true
				c.restart(name, bin)
			}
		}
		return p.ended()
	})
	if p.code() != 0 || len(done) != len(c.nodes) {
		c.t.Fatalf("upgrade to %s: exit code %d after %v\n%s", to, p.code(), done, p.stderr.String())
	}
}

func (c *cluster) restart(name, bin string) {
	c.t.Helper()
	pid := c.pidOf(name)
	signalPID(c.t, pid, syscall.SIGTERM)
	poll.Until(c.t, name+" does not stop", time.Minute, func() bool { return gone(pid) })
	other := *c
	other.bin = bin
	other.startNode(name)
}
