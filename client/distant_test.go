package client_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/simnet"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// Beyond 200 ms, QUIC measures no round trip during the handshake, and assumes 100 ms.
func TestNew_PicksTheNearestOfDistantNodes(t *testing.T) {
	tier.CI(t)
	for name, c := range map[string]struct {
		stream client.Stream
		rttMS  [3]time.Duration
	}{
		"play streams": {client.StreamAuto, [3]time.Duration{280, 230, 130}},
		"HTTP":         {client.StreamOff, [3]time.Duration{280, 230, 130}},
		"one too far":  {client.StreamAuto, [3]time.Duration{3000, 230, 130}},
		"all very far": {client.StreamAuto, [3]time.Duration{650, 480, 230}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cfg, n := overStreams(t, newBank(nil))
				defer cfg.HTTP.Close()
				s := n.(*simulated)
				for i, node := range regions {
					s.net.SetLink("player", node.Name, simnet.Path{Delay: c.rttMS[i] * time.Millisecond / 2, Jitter: continents.Jitter, Loss: continents.Loss})
				}
				roots := issue(t, s.authority, "eu", "eu").Roots()
				picked := map[string]int{}
				for range 100 {
					reach, err := transport.NewHTTPClient(transport.HTTPConfig{Roots: roots, LookupHost: s.net.LookupHost, PacketConn: s.playerSocket, DialTCP: (*lines)(nil).dial})
					if err != nil {
						t.Fatal(err)
					}
					connected, err := client.New(t.Context(), client.Config{Nodes: regions, HTTP: reach, Stream: c.stream})
					if err != nil {
						t.Fatal(err)
					}
					picked[connected.Nearest()]++
					connected.Close()
				}
				if t.Log(picked); picked[regions[2].Name] < 99 {
					t.Errorf("fewer than 99 clients picked %s", regions[2].Name)
				}
			})
		})
	}
}
