package doctor_test

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/sockets"
)

func TestConnections_AFullNodeNamesItsLimit(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := startCluster(t, threeRegions)
		file, err := clusterfile.Read(c.file)
		c.must(err)
		reach, err := file.ClientConfig()
		c.must(err)
		ctx, stop := context.WithCancel(loopback.Context(t))
		players, err := sockets.NewHTTPClient(ctx, transport.HTTPConfig{Roots: reach.CA})
		c.must(err)
		defer players.Close()
		var arriving sync.WaitGroup
		defer arriving.Wait()
		defer stop()
		arriving.Go(func() {
			for wait.For(ctx, 300*time.Millisecond) {
				_, _ = players.DialLink(ctx, c.address("eu-1"), transport.ALPNPlay) // the node counts the refusals
			}
		})
		if _, said, _ := c.main("doctor", "--cluster", c.file); strings.Contains(said, "turned away") {
			t.Error(said)
		}
		cfg := c.configs["eu-1"]
		cfg.Traffic.StreamConnectionsPerAddress = 1
		c.must(c.running["eu-1"].Reconfigure(cfg))
		if _, said, _ := c.main("doctor", "--cluster", c.file); !strings.Contains(said, "traffic.stream_connections_per_address") {
			t.Error(said)
		}
	})
}
