package roll

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// runs wants the roll to restart these nodes, and to end with an error that says so, or with none.
func (c *fakeCluster) runs(t *testing.T, restarts, says string) {
	t.Helper()
	c.restarted = nil
	_, err := c.Run(t.Context())
	if got := strings.Join(c.restarted, " "); got != restarts || (err == nil) != (says == "") || err != nil && !strings.Contains(err.Error(), says) {
		t.Errorf("it restarts %q and ends with %v; want %q and %q", got, err, restarts, says)
	}
}

func bubble(t *testing.T, name string, test func(*testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}

func TestRun_UpgradesDespiteLostHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFake(later)
		c.nodes["b"].change = func(s *edgereelv1.StatusResponse) {
			s.Shards[0].Missing = []*edgereelv1.SequenceRange{{FromSeq: 1, ToSeq: 4096}}
			s.Shards[0].Lost = s.Shards[0].GetMissing()
		}
		c.runs(t, "edge b c a", "")
	})
}

func TestRun_Watches(t *testing.T) {
	noLeader := func(s *edgereelv1.StatusResponse) { s.Shards[0].Leader = "" }
	for _, w := range []struct {
		name, says string
		// happens begins with the restart of b.
		happens func(c *fakeCluster, a, b *fakeNode)
	}{
		{"nothing", "", func(*fakeCluster, *fakeNode, *fakeNode) {}},
		{"a planned move", "", func(c *fakeCluster, a, _ *fakeNode) {
			a.count("refusals_total", "unavailable", 3)
			c.after(5*time.Second, func() { a.change = noLeader })
			c.after(7*time.Second, func() { a.change = nil })
		}},
		{"another node fails meanwhile", "a has refused 2 calls with internal", func(_ *fakeCluster, a, _ *fakeNode) {
			a.count("refusals_total", "internal", 2)
		}},
		{"the first rounds fail", "b has refused 1 calls with bad_seed", func(_ *fakeCluster, _, b *fakeNode) {
			b.count("refusals_total", "bad_seed", 1)
		}},
		{"later rounds fail", "a has refused 1 calls with unavailable", func(c *fakeCluster, a, _ *fakeNode) {
			c.after(5*time.Second, func() { a.count("refusals_total", "unavailable", 1) })
		}},
		{"a shard has no leader for long", "shard 1 has no leader", func(c *fakeCluster, a, _ *fakeNode) {
			c.after(5*time.Second, func() { a.change = noLeader })
			c.after(25*time.Second, func() { a.change = nil })
		}},
		{"the new program crashes", "b restarted unexpectedly", func(c *fakeCluster, _, b *fakeNode) {
			b.count("fsync_seconds", "", 40)
			c.after(5*time.Second, func() { b.metrics = nil })
		}},
		{"a replica differs, and is replaced", "b has diverged", func(c *fakeCluster, _, b *fakeNode) {
			c.Within = 5 * time.Minute
			b.count("replica_differs", "", 1)
			b.change = func(s *edgereelv1.StatusResponse) { s.Shards[0].Trouble = "stopped" }
			c.after(3*time.Minute, func() { b.metrics, b.change = nil, nil })
		}},
	} {
		bubble(t, w.name, func(t *testing.T) {
			c := newFake(later)
			for _, n := range c.nodes {
				n.count("refusals_total", "internal", 7) // long ago
			}
			c.onRestart = func(n *fakeNode) {
				if n.name == "b" {
					w.happens(c, c.nodes["a"], n)
				}
			}
			began := time.Now()
			if w.says != "" {
				c.runs(t, "edge b", w.says)
			} else if c.runs(t, "edge b c a", ""); time.Since(began) < 4*c.Pause {
				t.Errorf("it took only %s", time.Since(began))
			}
		})
	}
}

func TestRun_WaitsForTheRegistry(t *testing.T) {
	for says, change := range map[string]func(*edgereelv1.RegistryStatus){
		"the registry has no leader":       func(r *edgereelv1.RegistryStatus) { r.Leader = "" },
		"b is catching up in the registry": func(r *edgereelv1.RegistryStatus) { r.RegistrySeq-- },
		"d is not in the cluster file":     func(r *edgereelv1.RegistryStatus) { r.Voters = []string{"a", "b", "d"} },
	} {
		bubble(t, says, func(t *testing.T) {
			c := newFake(later)
			c.nodes["b"].change = func(s *edgereelv1.StatusResponse) { change(s.GetRegistry()) }
			c.runs(t, "", says)
		})
	}
}

func TestRun_GoesBackFromANodeThatDoesNotStart(t *testing.T) {
	for _, w := range []struct{ dies, forth, back string }{
		{"edge", "edge", "edge"},
		{"c", "edge b c", "c edge b"},
		{"a", "edge b c a", "a edge b c"},
	} {
		bubble(t, w.dies, func(t *testing.T) {
			c := newFake(later)
			c.onRestart = func(n *fakeNode) { n.down = n.name == w.dies && n.version == later }
			c.runs(t, w.forth, w.dies+" is not serving")
			c.To = earlier
			c.runs(t, w.back, "")
		})
	}
}

func TestRun_SparesNoSecondNode(t *testing.T) {
	for name, harm := range map[string]func(c *fakeCluster){
		"on the way forth": func(c *fakeCluster) { c.To, c.nodes["b"].down = later, true },
		"two are down":     func(c *fakeCluster) { c.nodes["b"].down, c.nodes["c"].down = true, true },
		"it may run":       func(c *fakeCluster) { c.nodes["b"].unreached = true },
	} {
		bubble(t, name, func(t *testing.T) {
			c := newFake(earlier)
			c.nodes["edge"].version = later
			harm(c)
			c.runs(t, "", "b is not serving")
		})
	}
}

func TestRun_NoWayBackAfterActivate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFake(later)
		c.runs(t, "edge b c a", "")
		if _, err := c.Activate(t.Context()); err != nil {
			t.Fatal(err)
		}
		c.To = earlier
		if order, err := c.Order(t.Context()); err == nil {
			t.Errorf("a dry run gives %q", order)
		}
		if c.runs(t, "", "is activated"); c.nodes["a"].held {
			t.Error("a refused rollback has left a hold")
		}
		c.To = "2.0.0"
		c.runs(t, "edge b c a", "")
	})
}

func TestRun_NamesACommandThatTakesTooLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFake(later)
		c.Restart = func(ctx context.Context, _ string) error {
			<-ctx.Done()
			return errors.New("signal: killed")
		}
		c.runs(t, "", "--timeout")
	})
}

func TestRun_AStoppedEdgeBlocksNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFake(later)
		c.nodes["edge"].down = true
		c.Nodes[0], c.Nodes[3] = c.Nodes[3], c.Nodes[0]
		c.runs(t, "b c a", "")
		if release, err := c.Activate(t.Context()); err != nil || release != later {
			t.Errorf("activated %q: %v", release, err)
		}
		c.nodes["edge"].down = false
		c.runs(t, "edge", "")
	})
}

// countedCaller counts the requests for a node's status.
type countedCaller struct {
	Caller

	calls int
}

func (c *countedCaller) Status(ctx context.Context) (*edgereelv1.StatusResponse, error) {
	c.calls++
	return c.Caller.Status(ctx)
}

// Each call to a stopped edge takes a whole timeout, during which nobody watches the cluster.
func TestRun_AsksAStoppedEdgeOnlyOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFake(later)
		c.nodes["edge"].down = true
		edge := &countedCaller{Caller: c.Nodes[3]}
		c.Nodes[0], c.Nodes[3] = edge, c.Nodes[0]
		if c.runs(t, "b c a", ""); edge.calls != 1 {
			t.Errorf("it was asked %d times", edge.calls)
		}
	})
}
