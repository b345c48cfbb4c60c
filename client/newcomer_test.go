package client_test

import (
	"crypto/tls"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/transport"
)

// refuseHandshakes replaces a node's UDP port with one that refuses new players like a busy node.
func (s *simulated) refuseHandshakes(t *testing.T, b *bank, name string) (restore func()) {
	t.Helper()
	if err := s.nodes[name].stop(); err != nil {
		t.Fatal(err)
	}
	socket, err := s.net.ListenPacket(name, 1)
	if err != nil {
		t.Fatal(err)
	}
	port := &quic.Transport{Conn: socket}
	refuse := func(*tls.ClientHelloInfo) (*tls.Config, error) { return nil, errors.New("busy") }
	if _, err := port.Listen(&tls.Config{MinVersion: tls.VersionTLS13, GetConfigForClient: refuse}, nil); err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := errors.Join(port.Close(), socket.Close()); err != nil {
			t.Fatal(err)
		}
		if socket, err = s.net.ListenPacket(name, 1); err != nil {
			t.Fatal(err)
		}
		*s.nodes[name] = *listen(t, &branch{bank: b, node: name}, issue(t, s.authority, name, name), socket, nil)
	}
}

func TestNewcomer_WaitsForBusyNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBank(nil)
		cfg, n := overStreams(t, b)
		cfg.Stream = client.StreamAuto
		s := n.(*simulated)
		var restores []func()
		for _, node := range regions {
			restores = append(restores, s.refuseHandshakes(t, b, node.Name))
		}
		c, err := client.New(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		player := c.Player("token", "w")
		for range 4 {
			if _, err := player.Play(t.Context(), step(1)); client.CodeOf(err) != "overloaded" || client.EffectOf(err) != client.NotAppliedRetryable {
				t.Errorf("at busy nodes: %v", err)
			}
		}
		if overQUIC, overTCP := cfg.HTTP.(*transport.HTTPClient).Handshakes(); overQUIC > 20 || overTCP != 0 {
			t.Errorf("a minute of waiting took %d handshakes over QUIC and %d over TCP", overQUIC, overTCP)
		}
		for _, restore := range restores {
			restore()
		}
		for number := range uint64(30) {
			if _, err := player.Play(t.Context(), step(number+1)); err != nil {
				t.Fatal(err)
			}
			pass(3 * time.Second)
		}
		for name, node := range s.nodes {
			if got := node.streams.Stats().Streams; got != 1 || c.Nearest() != "eu" {
				t.Errorf("afterwards there are %d streams at %s, and the nearest node is %s", got, name, c.Nearest())
			}
		}
	})
}
