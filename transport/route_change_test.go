package transport

import (
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

func withRoute(path simnet.Path, rtt, jitter time.Duration) simnet.Path {
	path.Delay, path.Jitter = rtt/2, jitter
	return path
}

// One lane would need over twice each limit.
func TestRouteChange_SnapshotKeepsItsLanes(t *testing.T) {
	tier.CI(t)
	const ms = time.Millisecond
	usual := continents.Path(1, 2)
	for name, c := range map[string]struct {
		before, after simnet.Path
		limit         time.Duration
	}{
		"a little longer": {usual, withRoute(usual, 240*ms, usual.Jitter), 25 * time.Second},
		"much longer":     {usual, withRoute(usual, 600*ms, usual.Jitter), 60 * time.Second},
		"jitter":          {withRoute(usual, 210*ms, 20*ms), withRoute(usual, 210*ms, 20*ms), 25 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			onRaftLink(t, 1, c.before, func(t *testing.T, l *raftLink) {
				time.AfterFunc(3*time.Second, func() { l.net.SetLink("a", "b", c.after) })
				if took, _ := l.sendSnapshots(1, 30e6); took > c.limit {
					t.Errorf("want at most %s", c.limit)
				}
			})
		})
	}
}

// One lane fills this link, so the pool must never mistake its own queue for the route.
//
// The order of goroutines varies the time. On the longer route it is 67 s with a standard deviation
// of 2 s, and 87 s if the pool does not become more patient. Its limit lies halfway between them.
func TestRouteChange_ThinLinkKeepsFewLanes(t *testing.T) {
	tier.CI(t)
	longer := withRoute(thinLink, 300*time.Millisecond, 0)
	for name, c := range map[string]struct {
		first, second simnet.Path
		limitSeconds  float64
	}{
		"steady": {thinLink, thinLink, 70}, "longer": {longer, longer, 77}, "longer and back": {longer, thinLink, 70},
	} {
		t.Run(name, func(t *testing.T) {
			onRaftLink(t, 1, thinLink, func(t *testing.T, l *raftLink) {
				time.AfterFunc(3*time.Second, func() { l.net.SetLink("a", "b", c.first) })
				time.AfterFunc(20*time.Second, func() { l.net.SetLink("a", "b", c.second) })
				leader, sent, pool := l.group(1), make(chan error, 1), l.a.pool("b")
				go func() { sent <- sendSnapshot(leader, 0, 12e6) }()
				var lanes, seconds float64
				for ; len(sent) == 0; <-time.After(time.Second) {
					pool.mu.Lock()
					lanes, seconds = lanes+float64(1+pool.extra), seconds+1
					pool.mu.Unlock()
				}
				l.must(<-sent)
				if t.Logf("%.1f lanes for %.0f s", lanes/seconds, seconds); lanes/seconds > 2.5 || seconds > c.limitSeconds {
					t.Errorf("want at most 2.5 lanes on average, and at most %.0f s", c.limitSeconds)
				}
			})
		})
	}
}
