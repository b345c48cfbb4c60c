package consensus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// addHost gives the cluster a node that is not among the founders, before any
// starts.
func (c *cluster) addHost(name string) {
	c.net.AddHost(name)
	c.nodes[name] = &simNode{c: c, name: name, dir: filepath.Join(c.dir, name)}
}

// change repeats a step of a change of members on whoever leads until it is done.
func (c *cluster) change(what string, step func(ctx context.Context, m *Members) (done bool, err error)) {
	c.t.Helper()
	var last error
	poll.Schedule{Limit: time.Minute, Interval: 50 * time.Millisecond}.NoError(c.t, what, func() error {
		for _, name := range c.names {
			n := c.nodes[name]
			if !c.alive(n) || !n.group.Leads() {
				continue
			}
			ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
			done, err := step(ctx, n.group.Members())
			cancel()
			if done && err == nil {
				c.t.Logf("%s: %v", what, n.group.Voters())
				return nil
			}
			last = err
		}
		return cmp.Or(last, errors.New("it is not done"))
	})
}

func (c *cluster) admit(name string) {
	c.t.Helper()
	c.change("admit "+name, func(ctx context.Context, m *Members) (bool, error) {
		p, err := m.Admit(ctx, name)
		return p.Voter, err
	})
}

func (c *cluster) expel(name string) {
	c.t.Helper()
	c.change("expel "+name, func(ctx context.Context, m *Members) (bool, error) { return true, m.Expel(ctx, name) })
}

func (c *cluster) voters() []string {
	voters := c.leader("").group.Voters()
	slices.Sort(voters)
	return voters
}

// join starts a node that was not founded with the shard.
func (c *cluster) join(name string) {
	c.t.Helper()
	c.net.Up(name)
	c.names = append(slices.Clone(c.names), name)
	c.open(name)
}

// leave stops an expelled node for good.
func (c *cluster) leave(name string) {
	c.t.Helper()
	c.close(name)
	c.names = slices.DeleteFunc(slices.Clone(c.names), func(n string) bool { return n == name })
}

// worked runs fn on a founded cluster while clients work, and ends in the
// checkers.
func worked(t *testing.T, seed uint64, fn func(c *cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c, h := newCluster(t, seed), &history{}
		c.guarded, c.founders = true, []string{"a", "b", "c"}
		c.addHost("d")
		c.addHost("e")
		leader := c.start()
		r := rand.New(rand.NewPCG(seed, 4))
		stop := make(chan struct{})
		var clients sync.WaitGroup
		for w := range 2 {
			id := wallet.ID{byte(w + 1), 1}
			leader.must(openWallet(id))
			session := openSession(leader, id, "s")
			for i := range 3 {
				cl := &chaosClient{
					c: c, h: h, number: 3*w + i, wallet: id, target: r.IntN(3), stop: stop, idle: 200, fixed: []string{"a", "b", "c", "d", "e"},
					rand: rand.New(rand.NewPCG(seed, uint64(10+3*w+i))),
				}
				if i == 0 {
					cl.session, cl.step = session, 1
				}
				clients.Go(cl.run)
			}
		}
		settle(2 * time.Second)
		fn(c)
		settle(time.Second)
		close(stop)
		clients.Wait()
		c.leader("")
		head := c.agree()
		checkFatal(t, c)
		checkJournals(t, c, h)
		checkLinear(t, h)
		h.report(t, head)
	})
}

func wantVoters(t *testing.T, c *cluster, want ...string) {
	t.Helper()
	if got := c.voters(); !slices.Equal(got, want) {
		t.Errorf("voters are %v, want %v", got, want)
	}
}

// From three voters in three regions to five as 2+2+1, and back.
func TestMembers_ThreeToFive(t *testing.T) {
	tier.CI(t)
	worked(t, 401, func(c *cluster) {
		c.join("d")
		c.admit("d")
		c.join("e")
		c.admit("e")
		wantVoters(t, c, "a", "b", "c", "d", "e")
		settle(2 * time.Second)
		// Two of five may fail.
		c.crash("d", 0)
		lost := c.leader("").name
		c.crash(lost, 100)
		c.leader("")
		c.restart(lost)
		c.restart("d")
		c.leader("")
		settle(3 * time.Second)
		c.expel("e")
		c.leave("e")
		c.expel("d")
		c.leave("d")
		wantVoters(t, c, "a", "b", "c")
	})
}

// The leader itself is taken out: leadership moves first.
func TestMembers_ExpelLeader(t *testing.T) {
	worked(t, 402, func(c *cluster) {
		c.join("d")
		c.admit("d")
		leader := c.leader("").name
		c.expel(leader)
		if slices.Contains(c.voters(), leader) || c.leader("").name == leader {
			t.Errorf("%s still votes in %v", leader, c.voters())
		}
		c.leave(leader)
	})
}

// A node loses its disk, is refused, taken out, and comes back under its name
// with an empty one.
func TestMembers_NewDiskUnderTheOldName(t *testing.T) {
	tier.CI(t)
	worked(t, 403, func(c *cluster) {
		victim := c.other(c.leader("").name).name
		settle(2 * time.Second)
		c.crash(victim, 0)
		c.replaceFolder(victim, "")
		c.restart(victim)
		c.mustRefuse(victim, strictraft.ErrLostDisk)
		c.leave(victim)
		c.expel(victim)
		// As a joiner, with the emptied folder. Until the removal is known
		// everywhere it waits.
		c.founders = slices.DeleteFunc(slices.Clone(c.founders), func(n string) bool { return n == victim })
		c.replaceFolder(victim, "")
		c.join(victim)
		c.admit(victim)
		wantVoters(t, c, "a", "b", "c")
		settle(2 * time.Second)
		// Its new disk is the one that is remembered now.
		c.crash(victim, 0)
		c.restart(victim)
		poll.Until(t, "it takes part again", 20*time.Second, c.nodes[victim].group.TakesPart)
		c.crash(victim, 0)
		c.replaceFolder(victim, "")
		c.restart(victim)
		settle(3 * time.Second)
		if c.nodes[victim].group.TakesPart() {
			t.Error("it takes part with yet another disk")
		}
		c.leave(victim)
		c.expel(victim)
	})
}

// A change that would leave no majority up is refused, and one on a node that
// does not lead says who does.
func TestMembers_Refusals(t *testing.T) {
	guardedCluster(t, 404, true, func(c *cluster, leader *simNode) {
		other := c.other(leader.name)
		third := c.other(leader.name, other.name)
		c.crash(third.name, 0)
		ctx := context.Background()
		var failed *Error
		if err := leader.group.Members().Expel(ctx, other.name); !errors.As(err, &failed) || failed.Code != CodeNoMajority {
			t.Errorf("expel the only other voter that is up: %v", err)
		}
		if _, err := other.group.Members().Admit(ctx, "d"); !errors.As(err, &failed) || failed.Code != CodeNotLeader || failed.Leader != leader.name {
			t.Errorf("admit on a follower: %v", err)
		}
		if err := leader.group.Members().Expel(ctx, third.name); err != nil {
			t.Errorf("expel the one that is down: %v", err)
		}
		leader.must(deposit(wallet.ID{1}, "with two", 1))
		if got := fmt.Sprint(len(leader.group.Voters())); got != "2" {
			t.Errorf("%s voters are left", got)
		}
	})
}

// TestMembers_AtOnce: of four voters one is down, and two are taken out at the same time.
// Each alone would leave a majority that is up, both would not: one is refused.
func TestMembers_AtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 405)
		c.addHost("d")
		c.names = append(c.names, "d")
		leader := c.start()
		id := wallet.ID{1}
		leader.must(openWallet(id))
		down := c.other(leader.name)
		c.crash(down.name, 0)
		var left atomic.Int32
		var changes sync.WaitGroup
		for _, name := range leader.group.Voters() {
			if name == leader.name || name == down.name {
				continue
			}
			changes.Go(func() {
				ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
				defer cancel()
				var failed *Error
				switch err := leader.group.Members().Expel(ctx, name); {
				case err == nil:
					left.Add(1)
				case !errors.As(err, &failed) || failed.Code != CodeNoMajority:
					t.Errorf("expel %s: %v", name, err)
				}
			})
		}
		changes.Wait()
		if left.Load() != 1 {
			t.Errorf("%d have left", left.Load())
		}
		leader.must(deposit(id, "after", 1))
	})
}
