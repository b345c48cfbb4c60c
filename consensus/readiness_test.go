package consensus

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/wallet"
)

// withoutReadiness hides the other voters' readiness, which v0.3.0 neither reports nor reads.
type withoutReadiness struct{ Witness }

func (w withoutReadiness) Testify(ctx context.Context, node string, shard uint32, q []byte) ([]byte, error) {
	b, err := w.Witness.Testify(ctx, node, shard, q)
	if err == nil {
		b[1] &= 1<<6 - 1
	}
	return b, err
}

// startLoading starts a cluster that a leads. Its voter c is loading games while the result is true.
func (c *cluster) startLoading() *atomic.Bool {
	loading := new(atomic.Bool)
	for _, name := range c.names {
		if name == "c" {
			c.loading = loading.Load
		}
		c.open(name)
		c.t.Cleanup(func() { c.close(name) })
	}
	if leader := c.leader(""); leader.name != "a" {
		if err := leader.group.GiveTo(c.t.Context(), "a"); err != nil {
			c.t.Fatal(err)
		}
	}
	c.warm()
	c.wallet(wallet.ID{1, 1})
	settle(2 * time.Second)
	loading.Store(true)
	return loading
}

// electOnce kills a and returns the next leader. One election must suffice, within a limit in virtual time.
func (c *cluster) electOnce(limit time.Duration) string {
	c.t.Helper()
	before := c.nodes["a"].group.raft.CurrentTerm()
	gap := c.gap(wallet.ID{1, 1}, "a", func() { c.kill("a") })
	<-c.nodes["a"].cleared
	leader := c.leader("a")
	if terms := leader.group.raft.CurrentTerm() - before; terms != 1 || gap > limit {
		c.t.Errorf("%s serves after %s and %d terms", leader.name, gap, terms)
	}
	return leader.name
}

func TestReadiness_RanksEqualLogs(t *testing.T) {
	for stateOfB, want := range map[string]string{"ready": "b", "ineligible": "c", "draining": "c", "v0.3.0": "c"} {
		t.Run(stateOfB, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, 77)
				c.noReadiness = stateOfB == "v0.3.0"
				c.apart(200 * time.Microsecond)
				c.startLoading()
				b := c.nodes["b"].group
				b.Members().SetEligible(stateOfB != "ineligible")
				if stateOfB == "draining" {
					if err := b.Drain(t.Context()); err != nil {
						t.Fatal(err)
					}
				}
				if got := c.electOnce(200 * time.Millisecond); got != want {
					t.Errorf("%s leads, want %s", got, want)
				}
			})
		})
	}
}

// A voter that has told another to campaign must not campaign too when its replay ends.
func TestReadiness_IsFixedDuringASilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 77)
		c.apart(200 * time.Microsecond)
		loading := c.startLoading()
		g := c.nodes["c"].group
		view, _ := g.viewLeader()
		reported := g.readinessIn(view)
		loading.Store(false)
		if later := g.readinessIn(view); reported != readinessReplaying || later != reported {
			t.Errorf("the readiness is %d and then %d", reported, later)
		}
		settle(time.Second)
		if got := c.electOnce(200 * time.Millisecond); got != "c" {
			t.Errorf("%s leads, although c became ready before the last heartbeat", got)
		}
	})
}
