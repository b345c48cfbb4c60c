package client_test

import (
	"context"
	"crypto/x509"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/connlimit"
	"github.com/edgereel/edgereel/transport/play"
)

// limitedNodes is three nodes with connection limits, whose clients all have one address.
type limitedNodes struct {
	t         *testing.T
	nodes     []client.Node
	bank      *bank
	roots     *x509.CertPool
	listeners []*listener
	limits    map[connlimit.Error][]*connlimit.Limit
}

// startLimited starts the nodes. With late, they refuse streams after the handshake.
func startLimited(t *testing.T, late bool) *limitedNodes {
	s, authority, b := &limitedNodes{t: t, limits: map[connlimit.Error][]*connlimit.Limit{}}, newAuthority(t), newBank(nil)
	for i, n := range regions {
		n.Address = fmt.Sprint("127.0.0.1:", 7000+i)
		socket, err := loopback.Of(t).ListenUDP(n.Address)
		s.must(err)
		tcp, err := loopback.Of(t).ListenTCP(n.Address)
		s.must(err)
		limit := func(name connlimit.Error) transport.ConnectionLimit {
			s.limits[name] = append(s.limits[name], connlimit.New(name, func(connlimit.Error) {}))
			if s.set(name, 100); late {
				return struct{ transport.ConnectionLimit }{s.limits[name][i]}
			}
			return s.limits[name][i]
		}
		credentials, l := issue(t, authority, n.Name, n.Region), &listener{ran: make(chan error, 1)}
		server, handler := (&branch{bank: b, node: n.Name}).serve()
		l.endpoint, err = transport.NewEndpoint(transport.EndpointConfig{PacketConn: socket, Credentials: credentials, Accept: transport.PublicALPNs()})
		s.must(err)
		l.public, err = transport.ServePublic(transport.PublicConfig{Endpoint: l.endpoint, Listener: tcp, Handler: handler, Connections: limit(connlimit.HTTP)})
		s.must(err)
		l.streams, err = play.NewServer(play.ServerConfig{Endpoint: l.endpoint, Handler: branchStreams{server}, Connections: limit(connlimit.Streams)})
		s.must(err)
		go func() { l.ran <- l.endpoint.Run(context.Background()) }()
		t.Cleanup(func() { s.must(l.stop()) })
		s.nodes, s.listeners, s.roots = append(s.nodes, n), append(s.listeners, l), credentials.Roots()
	}
	s.bank = b
	return s
}

func (s *limitedNodes) must(err error) {
	if s.t.Helper(); err != nil {
		s.t.Fatal(err)
	}
}

// set changes a limit on all nodes, and returns their counters.
func (s *limitedNodes) set(name connlimit.Error, to int) []*connlimit.Limit {
	cfg := connlimit.Config{Total: to, NetworkOf: func(net.Addr) (netip.Prefix, bool) { return netip.Prefix{}, false }}
	total, perAddress := strings.CutSuffix(string(name), "_per_address")
	if perAddress {
		cfg.Total, cfg.PerNetwork = 100, to
	}
	for _, limit := range s.limits[connlimit.Error(total)] {
		limit.Configure(cfg)
	}
	return s.limits[connlimit.Error(total)]
}

func (s *limitedNodes) keyExchanges() (sum uint64) {
	for _, l := range s.listeners {
		sum += l.endpoint.Stats().Accepted
	}
	return sum
}

// visitor is a player with their own client. It counts their UDP packets in both directions.
type visitor struct {
	net.PacketConn
	player  *client.Player
	http    *transport.HTTPClient
	noUDP   bool
	packets atomic.Uint64
}

func (v *visitor) WriteTo(packet []byte, to net.Addr) (int, error) {
	if v.noUDP {
		return len(packet), nil
	}
	v.packets.Add(1)
	return v.PacketConn.WriteTo(packet, to)
}

func (v *visitor) ReadFrom(packet []byte) (int, net.Addr, error) {
	defer v.packets.Add(1)
	return v.PacketConn.ReadFrom(packet)
}

func (s *limitedNodes) visit(mode client.Stream, noUDP bool) *visitor {
	socket, err := loopback.Of(s.t).ListenUDP("127.0.0.1:0")
	s.must(err)
	v := &visitor{PacketConn: socket, noUDP: noUDP}
	v.http, err = transport.NewHTTPClient(transport.HTTPConfig{
		Roots: s.roots, DialTCP: loopback.Of(s.t).DialContext, PacketConn: func() (net.PacketConn, error) { return v, nil },
	})
	s.must(err)
	c, err := client.New(s.t.Context(), client.Config{Nodes: s.nodes, HTTP: v.http, Stream: mode})
	s.must(err)
	s.t.Cleanup(func() { s.must(c.Close()) })
	v.player = c.Player("token", "w")
	return v
}

func TestConnectionLimit_ARefusalIsCheapAndNamed(t *testing.T) {
	for name, c := range map[string]struct {
		limit       connlimit.Error
		mode        client.Stream
		noUDP, late bool
	}{
		"streams":             {limit: connlimit.Streams},
		"streams per address": {limit: connlimit.StreamsPerAddress},
		"a late refusal":      {limit: connlimit.Streams, late: true},
		"HTTP3":               {limit: connlimit.HTTP, mode: client.StreamOff},
		"HTTP3 per address":   {limit: connlimit.HTTPPerAddress, mode: client.StreamOff},
		"TCP":                 {limit: connlimit.HTTP, noUDP: true},
		"TCP per address":     {limit: connlimit.HTTPPerAddress, noUDP: true},
	} {
		t.Run(name, func(t *testing.T) {
			loopback.Simulate(t, func(t *testing.T) {
				s := startLimited(t, c.late)
				for _, limit := range s.set(c.limit, 1) {
					limit.Admit(nil)
				}
				v, want := s.visit(c.mode, c.noUDP), c.limit
				if c.late {
					want = connlimit.Unnamed
				}
				for range 4 { // a minute
					_, err := v.player.Play(t.Context(), step(1))
					if client.CodeOf(err) != "overloaded" || client.EffectOf(err) != client.NotAppliedRetryable || !strings.HasSuffix(err.Error(), want.Error()) {
						t.Errorf("got %v, want %v", err, want)
					}
				}
				dials, overTCP := v.http.Handshakes()
				t.Logf("%d QUIC and %d TCP dials, %d key exchanges, %d UDP packets", dials, overTCP, s.keyExchanges(), v.packets.Load())
				if c.noUDP {
					dials, overTCP = overTCP, 0
				}
				// The shortest possible backoff allows 20 dials.
				if dials > 20 || overTCP > 0 || !c.late && (s.keyExchanges() > 0 || v.packets.Load() > 6*dials) {
					t.Error("the refusals cost too much")
				}
				s.set(c.limit, 100)
				_, err := v.player.Play(t.Context(), step(1))
				s.must(err)
			})
		})
	}
}

func TestConnectionLimit_AStandbyGivesItsPlaceToAPlayer(t *testing.T) {
	for _, limit := range []connlimit.Error{connlimit.Streams, connlimit.StreamsPerAddress} {
		loopback.Simulate(t, func(t *testing.T) {
			s := startLimited(t, false)
			s.set(limit, 2)
			var visitors []*visitor
			playFor := func(rounds int) (dials uint64) {
				for range rounds {
					for _, v := range visitors {
						_, err := v.player.GetWallet(t.Context(), false)
						s.must(err)
						_, err = v.player.Play(t.Context(), step(1))
						s.must(err)
					}
					pass(3 * time.Second)
				}
				for _, v := range visitors {
					overQUIC, overTCP := v.http.Handshakes()
					dials += overQUIC + overTCP
				}
				return dials
			}
			// Two players and their standbys already take all six places.
			for range 6 {
				visitors = append(visitors, s.visit(client.StreamAuto, false))
				playFor(1)
			}
			dials, exchanges := playFor(0), s.keyExchanges()
			if more := playFor(20) - dials; more > 12 || s.keyExchanges() != exchanges {
				t.Errorf("%s: a minute took %d dials and %d key exchanges", limit, more, s.keyExchanges()-exchanges)
			}
			for _, v := range visitors {
				if stats := v.player.Stats(); stats.Attempts != stats.Calls || stats.Streamed != stats.Calls {
					t.Errorf("%s: a player was disturbed: %+v", limit, stats)
				}
			}
			// The players of a lost node dial at once, although they were evicted or refused.
			s.set(limit, 3)
			s.must(s.listeners[0].endpoint.Close())
			playFor(2)
		})
	}
}

func TestConnectionLimit_APlayerWhoMovesHoldsOnePlace(t *testing.T) {
	loopback.Simulate(t, func(t *testing.T) {
		s := startLimited(t, false)
		v := s.visit(client.StreamAuto, false)
		_, err := v.player.Play(t.Context(), step(1))
		s.must(err)
		pass(2 * time.Second) // the standbys open
		for i, leader := range s.nodes {
			s.bank.mu.Lock()
			s.bank.leader = leader.Name
			s.bank.mu.Unlock()
			for n := range 2 {
				_, err := v.player.Play(t.Context(), step(uint64(2*i+n+2)))
				s.must(err)
			}
			pass(100 * time.Millisecond)
			for j, limit := range s.set(connlimit.Streams, 1) {
				if err := limit.Check(nil); (err != nil) != (i == j) {
					t.Errorf("with the player at %s, a newcomer at %s gets %v", leader.Name, s.nodes[j].Name, err)
				}
			}
		}
	})
}

func TestConnectionLimit_AStandbyOverHTTPGivesItsPlaceToAPlayer(t *testing.T) {
	for _, noUDP := range []bool{false, true} {
		loopback.Simulate(t, func(t *testing.T) {
			s := startLimited(t, false)
			v := s.visit(client.StreamOff, noUDP)
			for range 20 {
				_, err := v.player.Play(t.Context(), step(1))
				s.must(err)
				pass(3 * time.Second)
			}
			admitted := 0
			for _, limit := range s.set(connlimit.HTTP, 1) {
				if _, ok := limit.Admit(nil); ok {
					admitted++
				}
			}
			_, err := v.player.Play(t.Context(), step(1))
			if stats := v.player.Stats(); admitted != 2 || err != nil || stats.Attempts != stats.Calls {
				t.Errorf("without UDP %t: %d nodes had a place, and the player got %v with %+v", noUDP, admitted, err, stats)
			}
		})
	}
}
