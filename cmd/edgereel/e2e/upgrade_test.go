//go:build unix

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/internal/testkit/released"
)

// TestUpgrade rolls a cluster of the first release to this build under play, back, and on
// again. Only activate closes the way back.
func TestUpgrade(t *testing.T) {
	t.Parallel()
	rollAndBack(t, "2s", 0)
}

// TestLong_Upgrade is paced, for the figures.
func TestLong_Upgrade(t *testing.T) {
	if os.Getenv("EDGEREEL_LONG") == "" {
		t.Skip("set EDGEREEL_LONG=1")
	}
	rollAndBack(t, "15s", time.Minute)
}

const firstVersion = "0.1.0"

func rollAndBack(t *testing.T, pause string, window time.Duration) {
	t.Helper()
	builds := map[string]string{firstVersion: released.Program(t), programRelease: program(t)}
	// Each build has to read the other's snapshots too.
	c := startClusterOf(t, builds[firstVersion], t.TempDir(), []string{"EDGEREEL_RAFT_SNAPSHOT_ENTRIES=200", "EDGEREEL_RAFT_SNAPSHOT_CHECK_MS=1000"})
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
		h.refused(c.run("cluster", "upgrade", "--to", programRelease, "--restart", "true", "--within", "3s"), "runs "+firstVersion+", not")
	})
	for _, to := range []string{programRelease, firstVersion, programRelease} {
		figures("to "+to, func() { c.upgrade(to, builds[to], pause) })
	}
	h.refused(c.run("cluster", "rotate", "seeds", "--within", "3s"), "not_activated")
	if r := c.run("doctor"); !strings.Contains(r.stdout, "edgereel cluster activate") {
		t.Errorf("the doctor does not name the hold:\n%s", r.stdout)
	}
	figures("activate", func() { h.ok(c.run("cluster", "activate")) })
	p.logWorst(window)
	h.rotate("seeds")
	signalPID(t, p.pid(), syscall.SIGINT)
	c.verify(p, p.finish(1))

	c.restart("eu-west-1", builds[firstVersion])
	if old := c.hand["eu-west-1"]; !old.await(time.Minute) || old.code() == 0 {
		t.Error("the first release runs after the activation")
	}
}

// upgrade is the hosts' supervisor: it restarts each node that the command asks for.
func (c *cluster) upgrade(to, bin, pause string) {
	c.t.Helper()
	p := launch(c.t, c.command("cluster", "upgrade", "--to", to, "--pause", pause, "--restart", `echo "restart $NODE now"`,
		"--cluster", filepath.Join(c.dir, "cluster.json")), syscall.SIGKILL)
	done := map[string]bool{}
	eventually(c.t, 5*time.Minute, p.stderr.String, func() bool {
		for name := range c.nodes {
			if !done[name] && strings.Contains(p.stderr.String(), "restart "+name+" now") {
				done[name] = true
				if drained := strings.Contains(p.stderr.String(), name+": draining"); drained != (to != firstVersion) {
					c.t.Errorf("on the way to %s, %s was drained: %t", to, name, drained)
				}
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
	eventually(c.t, time.Minute, text(name+" does not stop"), func() bool { return gone(pid) })
	other := *c
	other.bin = bin
	other.startNode(name)
}
