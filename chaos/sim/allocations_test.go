//go:build !race

// The race detector makes sync.Pool drop items at random, which would change the counts.

package sim_test

import (
	"runtime"
	"runtime/debug"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/sim"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/transport/simnet"
)

// TestAllocationsPerSpin counts the allocations of the Go client and three whole nodes. The
// counts include the simulated network. Virtual time and one thread remove most of the noise, but
// the order of goroutines still changes the batches by up to 2%, so each limit is 5% above the median.
//
// To find a new allocation, run it with -memprofile and -memprofilerate 1.
func TestAllocationsPerSpin(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) {
		c, err := sim.NewCluster(t.Context(), sim.ClusterConfig{
			Dir: t.TempDir(), Shards: 1, Between: simnet.Path{Delay: 10 * time.Millisecond},
			Raft: config.Raft{SnapshotEntries: 1 << 20}, SegmentRecords: 4096,
		})
		noError(t, err)
		defer func() {
			noError(t, c.Close())
			<-time.After(sim.Settle)
		}()
		noError(t, c.Recovered(t.Context(), time.Minute))
		for _, route := range []struct {
			name   string
			member int
			limit  float64
		}{
			{"direct", c.Leader(1), 174},              // 164 to 168 in 26 runs
			{"forwarded", (c.Leader(1) + 1) % 3, 257}, // 241 to 249 in 50 runs
		} {
			got := allocationsPerSpin(t, seatPlayers(t, c, route.name, c.Members()[route.member]))
			t.Logf("a %s spin makes %.1f allocations", route.name, got)
			if got > route.limit {
				t.Errorf("the limit for a %s spin is %.1f", route.name, route.limit)
			}
		}
	})
}

// seatPlayers opens the sessions of players who are closest to the given member.
func seatPlayers(t *testing.T, c *sim.Cluster, name string, nearest *sim.Member) []*client.Session {
	ctx := t.Context()
	conn, err := c.Client(ctx, name, nearest.Region, client.Config{Stream: client.StreamOnly})
	noError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	c.Network().SetLink(name, nearest.Name, simnet.Path{Delay: time.Millisecond})
	seats, err := load.OpenSeats(ctx, conn, c.OperatorToken(), 32, load.OpenConfig{
		Name: name, Currency: "EUR", HomeRegions: []string{c.Members()[0].Region}, AmountMinor: 1_000_000, TTLSeconds: 3600, Concurrency: 4,
	})
	noError(t, err)
	sessions := make([]*client.Session, len(seats))
	for i, seat := range seats {
		sessions[i], err = conn.Player(seat.Token, seat.Wallet).Sit(ctx, "harbor-lines", "seed")
		noError(t, err)
	}
	return sessions
}

// allocationsPerSpin lets all players spin at once, many times. It returns the lowest average,
// which leaves out warming up and occasional background work.
func allocationsPerSpin(t *testing.T, sessions []*client.Session) float64 {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a collection would empty the pools
	lowest := ^uint64(0)
	for range 40 {
		var before, after runtime.MemStats
		var players sync.WaitGroup
		runtime.ReadMemStats(&before)
		for _, session := range sessions {
			players.Go(func() {
				if _, err := session.Play(t.Context(), client.Bet{Mode: "base", StakeMinor: 100}); err != nil {
					t.Error(err)
				}
			})
		}
		players.Wait()
		runtime.ReadMemStats(&after)
		lowest = min(lowest, after.Mallocs-before.Mallocs)
	}
	return float64(lowest) / float64(len(sessions))
}
