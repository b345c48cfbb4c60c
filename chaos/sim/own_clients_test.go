package sim

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/simnet"
)

// Virtual time cannot overload a node, so this test counts the work that would overload it
// if there were thousands of players.
func TestOwnClients_SilentRegion(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		const players, measured = 36, 25 * time.Second
		defer func() { <-time.After(Settle) }()
		c, err := NewCluster(t.Context(), ClusterConfig{Dir: t.TempDir(), Seed: 1, Between: simnet.Path{Delay: 5 * time.Millisecond}})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if err := c.Recovered(t.Context(), 10*time.Second); err != nil {
			t.Fatal(err)
		}
		w, err := newWorkload(t.Context(), c, Config{Players: players})
		if err != nil {
			t.Fatal(err)
		}
		if err := w.close(); err != nil { // Only its wallets and its history are needed.
			t.Fatal(err)
		}

		playing, stop := context.WithCancel(t.Context())
		arrived, fault := make(chan struct{}), make(chan time.Time, 1)
		go func() {
			defer stop()
			<-arrived
			<-time.After(15 * time.Second)
			lost := c.Leader(1)
			if lost < 0 {
				t.Error("shard 1 has no leader")
			}
			c.network.Isolate(c.members[max(lost, 0)].Name)
			fault <- time.Now()
			<-time.After(measured)
		}()
		clients, err := load.RunClients(playing, load.Config{
			Client: client.Config{Nodes: c.clientNodes()}, Seats: w.seats, Game: "harbor-lines", StakeMinor: stakeMinor, Rounds: 1 << 30,
			Seed: 1, Think: 3 * time.Second, KeepSessions: true, Record: w.record,
		}, load.ClientsConfig{Arrived: arrived, NewHTTP: func(player int) (*transport.HTTPClient, error) {
			// Every combination of a player's region and a wallet's home region occurs.
			return c.clientTransport(fmt.Sprint("player-", player), c.members[player/3%3].Region)
		}})
		<-playing.Done()
		if err != nil {
			t.Fatal(err)
		}

		got := clients.Impact(w.history(), (<-fault).UnixNano(), measured)
		t.Logf("p99 wait: %.0f ms before, %.0f ms after; per player: %.2f QUIC and %.2f TCP handshakes, %.2f attempts for %.2f calls",
			got.Before.P99MS, got.After.P99MS, got.QUICPerPlayer, got.TCPPerPlayer, got.AttemptsPerPlayer, got.CallsPerPlayer)
		if got.Unserved > 0 || got.Before.Players != players || len(clients.Handshakes) == 0 {
			t.Errorf("not every player played and was measured: %+v", got)
		}
		if got.QUICPerPlayer+got.TCPPerPlayer > 0.1 {
			t.Error("want at most 0.1 handshakes per player")
		}
		if got.After.P99MS >= 700 {
			t.Error("want a p99 wait under 700 ms")
		}
		if got.AttemptsPerPlayer > got.CallsPerPlayer+1 {
			t.Error("want at most one extra attempt per player")
		}
	})
}
