package consensus

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/transport/simnet"
	"github.com/edgereel/edgereel/wallet"
)

func TestFarthestNeeded(t *testing.T) {
	ms := func(n int) time.Duration { return time.Duration(n) * time.Millisecond }
	trips := map[[2]string]int{
		{"eu", "eu"}: 1, {"us", "us"}: 1, {"ap", "ap"}: 1, {"eu", "us"}: 80, {"eu", "ap"}: 120, {"us", "ap"}: 190,
	}
	region := func(node string) string { return node[:2] }
	rtt := func(a, b string) (time.Duration, bool) {
		d, ok := trips[[2]string{region(a), region(b)}]
		if !ok {
			d, ok = trips[[2]string{region(b), region(a)}]
		}
		return ms(d), ok
	}
	places := func(nodes ...string) (p []Place) {
		for _, n := range nodes {
			p = append(p, Place{n, region(n)})
		}
		return p
	}
	for name, tc := range map[string]struct {
		voters []Place
		want   int
		known  bool
	}{
		// After eu is lost, us and ap need each other.
		"three regions": {places("eu1", "us1", "ap1"), 190, true},
		// After eu is lost, both of us need ap; a leader in ap needs us.
		"2+2+1": {places("eu1", "eu2", "us1", "us2", "ap1"), 190, true},
		// Losing eu leaves no majority, losing another one leaves eu.
		"2+1": {places("eu1", "eu2", "us1"), 1, true},
		// All in one region: any one voter may be lost.
		"one region":     {places("eu1", "eu2", "eu3"), 1, true},
		"two voters":     {places("us1", "ap1"), 190, true},
		"one voter":      {places("eu1"), 0, false},
		"unknown region": {places("eu1", "xx1", "ap1"), 120, false},
	} {
		t.Run(name, func(t *testing.T) {
			got, known := FarthestNeeded(tc.voters, rtt)
			if known != tc.known || known && got != ms(tc.want) {
				t.Errorf("%s, %v, want %d ms, %v", got, known, tc.want, tc.known)
			}
		})
	}
}

// A node that comes back after quiet hours has the lease of its first start.
func TestTimers_Fit(t *testing.T) {
	const ms = time.Millisecond
	for name, tc := range map[string]struct {
		configured       Timers
		last, worst      time.Duration
		spread           bool
		lease, heartbeat time.Duration
	}{
		"first start":        {spread: true, lease: 300 * ms, heartbeat: 300 * ms},
		"after quiet hours":  {last: 5 * ms, worst: 5 * ms, spread: true, lease: 300 * ms, heartbeat: 300 * ms},
		"after a busy one":   {last: 5 * ms, worst: 200 * ms, spread: true, lease: 400 * ms, heartbeat: 400 * ms},
		"far apart":          {last: 200 * ms, worst: 200 * ms, spread: true, lease: 400 * ms, heartbeat: 850 * ms},
		"in one region":      {last: 5 * ms, worst: 5 * ms, lease: 150 * ms, heartbeat: 150 * ms},
		"a configured lease": {configured: Timers{Lease: 200 * ms}, last: 5 * ms, worst: 5 * ms, spread: true, lease: 200 * ms, heartbeat: 200 * ms},
		"all is configured":  {configured: Timers{Lease: 200 * ms, Heartbeat: 500 * ms}, last: 90 * ms, worst: 90 * ms, lease: 200 * ms, heartbeat: 500 * ms},
	} {
		if got := tc.configured.Fit(tc.last, tc.worst, tc.spread); got.Lease != tc.lease || got.Heartbeat != tc.heartbeat {
			t.Errorf("%s: a lease of %s and a heartbeat of %s, want %s and %s", name, got.Lease, got.Heartbeat, tc.lease, tc.heartbeat)
		}
	}
}

func TestTiming_Wanted(t *testing.T) {
	const ms = time.Millisecond
	lease := 150 * ms
	for name, tc := range map[string]struct {
		timing           Timing
		leader, follower time.Duration
	}{
		"all alike":                  {Timing{450 * ms, 450 * ms, 450 * ms}, 450 * ms, 450 * ms},
		"raised on followers":        {Timing{450 * ms, 150 * ms, 150 * ms}, 300 * ms, 450 * ms},
		"a voter told nothing":       {Timing{450 * ms, 0, 450 * ms}, 300 * ms, 450 * ms},
		"lowered by the leader":      {Timing{150 * ms, 150 * ms, 450 * ms}, 150 * ms, 225 * ms},
		"far beyond the first lease": {Timing{2950 * ms, 2950 * ms, 2950 * ms}, 2950 * ms, 2950 * ms},
		"never below the lease":      {Timing{100 * ms, 50 * ms, 100 * ms}, 150 * ms, 150 * ms},
	} {
		if got := tc.timing.wanted(true, lease); got != tc.leader {
			t.Errorf("%s: a leader wants %s, not %s", name, got, tc.leader)
		}
		if got := tc.timing.wanted(false, lease); got != tc.follower {
			t.Errorf("%s: a follower wants %s, not %s", name, got, tc.follower)
		}
	}
}

// Replicas that tell each other their timeouts come from far apart to what the
// round trip asks for, up and down, and no leader is lost on the way.
func TestGroup_RetimeMovesNoLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 270)
		c.allTimers(quick())
		path := func(delay time.Duration) {
			for i, a := range c.names {
				for _, b := range c.names[i+1:] {
					c.net.SetLink(a, b, simnet.Path{Delay: delay, Jitter: delay / 20})
				}
			}
		}
		path(time.Millisecond)
		leader := c.start()
		id := wallet.ID{1, 1}
		c.wallet(id)
		term := leader.group.raft.CurrentTerm()
		exchange := func(needed time.Duration) {
			for _, name := range c.names {
				timing := Timing{Needed: needed, Shortest: needed}
				for _, other := range c.names {
					if other != name {
						told := c.nodes[other].group.Heartbeat()
						timing.Shortest, timing.Longest = min(timing.Shortest, told), max(timing.Longest, told)
					}
				}
				c.nodes[name].group.Retime(timing)
				settle(time.Second)
			}
		}
		for _, rtt := range []time.Duration{2 * time.Millisecond, 50 * time.Millisecond, 4 * time.Millisecond} {
			for range 6 {
				exchange(FitHeartbeat(rtt))
			}
			path(rtt / 2)
			settle(5 * time.Second)
			for _, name := range c.names {
				if got := c.nodes[name].group.Heartbeat(); got != FitHeartbeat(rtt) {
					t.Errorf("%s has a timeout of %s at %s, want %s", name, got, rtt, FitHeartbeat(rtt))
				}
			}
		}
		leader.must(deposit(id, "still here", 1))
		if now := leader.group.raft.CurrentTerm(); now != term {
			t.Errorf("the term went from %d to %d", term, now)
		}
		c.agree()
	})
}

// The lease grows and shrinks without a restart. However long it is, a leader that is cut off
// acknowledges nothing, and steps down when it ends.
func TestGroup_LeaseFollowsTheTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 271)
		c.allTimers(quick())
		c.start()
		id := wallet.ID{1, 1}
		c.wallet(id)
		for _, timeout := range []time.Duration{900 * time.Millisecond, 200 * time.Millisecond} {
			for _, name := range c.names {
				c.nodes[name].group.Retime(Timing{timeout, timeout, timeout})
			}
			settle(5 * time.Second)
			leader, cut := c.leader(""), time.Now()
			c.net.Isolate(leader.name)
			if _, err := leader.group.Submit(t.Context(), deposit(id, "at "+timeout.String(), 1)); err == nil {
				t.Fatal("a leader without a quorum acknowledged a deposit")
			}
			if led := time.Since(cut); leader.group.Leads() || led < timeout/2 || led > timeout+stall {
				t.Errorf("with a timeout of %s, the leader gave up after %s", timeout, led)
			}
			c.net.Rejoin(leader.name)
		}
		c.agree()
	})
}
