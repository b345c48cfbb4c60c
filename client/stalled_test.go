package client_test

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestPlay_OneShardStalls: an operator's server plays for many players with one client,
// and one shard has lost its leader. Its players take more places than a stream and a
// connection have; those of the other shards notice nothing.
func TestPlay_OneShardStalls(t *testing.T) {
	tier.CI(t)
	const stalled = 2 * maxInFlight
	for name, way := range map[string]client.Stream{"auto": client.StreamAuto, "http": client.StreamOff} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newBank(func(s *seen) action {
					if strings.HasPrefix(s.key, "bad") {
						return action{silent: true}
					}
					return action{applied: true}
				})
				cfg, _ := overStreams(t, b)
				cfg.Stream = way
				c, err := client.New(t.Context(), cfg)
				if err != nil {
					t.Fatal(err)
				}
				defer c.Close()
				ctx, cancel := context.WithCancel(t.Context())
				var waiting sync.WaitGroup
				for range stalled {
					waiting.Go(func() {
						_, err := c.Player("token", "w").Play(ctx, &edgereelv1.PlayRequest{Session: "bad", Step: 1})
						if client.EffectOf(err) != client.Unknown {
							t.Errorf("a player of the stalled shard: %v", err)
						}
					})
				}
				good := c.Player("token", "w")
				began := time.Now()
				for number := uint64(1); time.Since(began) < 3*time.Second; number++ {
					start := time.Now()
					if _, err := good.Play(t.Context(), step(number)); err != nil {
						t.Errorf("a player of a healthy shard: %v", err)
					}
					// The far node is 90 ms away.
					if took := time.Since(start); took > 100*time.Millisecond {
						t.Errorf("step %d took %s", number, took)
					}
					pass(20 * time.Millisecond)
				}
				cancel()
				waiting.Wait()
			})
		})
	}
}
