//go:build unix

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// givesUpJoin lets a node that is down into shard 1, where it gets no vote. Decommission takes it out.
func (c *cluster) givesUpJoin(name string) {
	c.t.Helper()
	others := c.others(name)
	removals := func() (count int) {
		for _, other := range others {
			log, err := os.ReadFile(c.logFile(other))
			if err != nil {
				c.t.Fatal(err)
			}
			count += strings.Count(string(log), `"RemoveServer"`)
		}
		return count
	}
	before := removals()
	var err error
	poll.UntilOrReport(c.t, func() string { return fmt.Sprint("it is not let in: ", err) }, 30*time.Second, func() bool {
		_, err = c.nodes[others[0]].AddVoter(c.t.Context(), 1, name)
		return err == nil
	})
	if r := c.run("cluster", "decommission", name); r.code != 0 || removals() == before {
		c.t.Errorf("a member without a vote stays: exit code %d, %s", r.code, r.stderr)
	}
}

// A node loses its disk while players play. It is refused, says so and what to
// do; after that it is taken out, and comes back under its name with the new
// disk.
func TestLostDisk(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	c := startCluster(t, t.TempDir())
	p := c.play(900, 3)
	p.awaitSteps(3, 20, time.Time{})
	victim, _ := c.busiestLeader(p)
	fault := time.Now()
	kill(t, c.pidOf(victim))
	p.awaitSteps(3, 20, fault)
	if err := os.RemoveAll(filepath.Join(c.dir, "nodes", victim, "data")); err != nil {
		t.Fatal(err)
	}

	c.startNode(victim)
	if !c.hand[victim].await(30*time.Second) || c.hand[victim].code() != 1 {
		t.Fatalf("%s with an empty disk goes on", victim)
	}
	log, err := os.ReadFile(c.logFile(victim))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"remembers more of node " + victim, "the disk was lost", "edgereel cluster decommission " + victim} {
		if !strings.Contains(string(log), want) {
			t.Errorf("the refusal does not say %q", want)
		}
	}

	config := filepath.Join(c.dir, "nodes", victim, "node.yaml")
	if r := c.run("cluster", "join", "--config", config); r.code != 1 || !strings.Contains(r.stderr, "edgereel cluster decommission "+victim) {
		t.Errorf("join before it was taken out: exit code %d, %s", r.code, r.stderr)
	}
	var changed struct {
		Groups []struct {
			Shard  uint32   `json:"shard"`
			Voters []string `json:"voters"`
		} `json:"groups"`
	}
	c.ask(&changed, "cluster", "decommission", victim)
	if len(changed.Groups) != 4 || len(changed.Groups[0].Voters) != 2 {
		t.Errorf("it left %+v", changed)
	}
	c.givesUpJoin(victim)
	if err := os.RemoveAll(filepath.Join(c.dir, "nodes", victim, "data")); err != nil {
		t.Fatal(err)
	}
	join := launch(t, c.command("cluster", "join", "--config", config, "--json", "--cluster", filepath.Join(c.dir, "cluster.json")), syscall.SIGKILL)
	poll.UntilOrReport(t, func() string { return "join says " + join.stderr.String() }, 30*time.Second, func() bool {
		return strings.Contains(join.stderr.String(), "start the node now")
	})
	c.startNode(victim)
	if !join.await(2*time.Minute) || join.code() != 0 {
		t.Fatalf("join: exit code %d\n%s", join.code(), join.stderr.String())
	}
	if strings.Count(join.stdout.String(), victim) < 4 {
		t.Errorf("join prints %s", join.stdout.String())
	}
	c.awaitCaughtUp(victim)
	if status, err := c.nodes[victim].Status(t.Context()); err != nil || status.GetVersion() != programRelease {
		t.Errorf("%s says that it runs %q: %v", victim, status.GetVersion(), err)
	}

	if r := c.run("cluster", "drain", victim); r.code != 0 || !strings.Contains(r.stderr, "waiting for "+victim) || strings.Contains(r.stdout, "waiting") {
		t.Errorf("drain: exit code %d\n%s%s", r.code, r.stdout, r.stderr)
	}
	for shard, at := range c.leads() {
		if at.node == victim {
			t.Errorf("%s leads shard %d after it was drained", victim, shard)
		}
	}
	c.verify(p, p.finish(0))
	// The nodes go on as three voters, the drained one among them.
	again := c.play(60, 3)
	c.verify(again, again.finish(0))
	c.stop()
}
