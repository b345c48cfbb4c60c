package client_test

import (
	"context"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/transport"
)

// outage is a lone player whose UDP and TCP can fail separately.
type outage struct {
	*simulated
	t      *testing.T
	bank   *bank
	cfg    client.Config
	reach  *transport.HTTPClient
	client *client.Client
	player *client.Player
	steps  uint64
	// lost holds the addresses that are silent over TCP.
	lost sync.Map
}

// lossyLine drops what the client writes to a lost node.
type lossyLine struct {
	net.Conn
	isLost func() bool
}

func (l lossyLine) Write(b []byte) (int, error) {
	if l.isLost() {
		return len(b), nil
	}
	return l.Conn.Write(b)
}

func withOutage(t *testing.T, test func(*testing.T, *outage)) {
	synctest.Test(t, func(t *testing.T) {
		tcp, b := &lines{takes: time.Millisecond}, newBank(nil)
		cfg, n := simulate(t, b, tcp)
		o := &outage{simulated: n.(*simulated), t: t, bank: b, cfg: cfg}
		err := cfg.HTTP.Close()
		if err != nil {
			t.Fatal(err)
		}
		o.reach, err = transport.NewHTTPClient(transport.HTTPConfig{
			Roots: issue(t, o.authority, "eu", "eu").Roots(), LookupHost: o.net.LookupHost, PacketConn: o.playerSocket,
			DialTCP: func(ctx context.Context, network, address string) (net.Conn, error) {
				isLost := func() bool { _, lost := o.lost.Load(address); return lost }
				for isLost() {
					select {
					case <-time.After(time.Second): // the SYN is sent again
					case <-ctx.Done():
						return nil, ctx.Err()
					}
				}
				conn, err := tcp.dial(ctx, network, address)
				return lossyLine{conn, isLost}, err
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		o.cfg.Stream, o.cfg.HTTP = client.StreamAuto, o.reach
		test(t, o)
	})
}

// play returns how long each step took. The first step opens the client.
func (o *outage) play(steps int) (took []time.Duration) {
	o.t.Helper()
	if o.client == nil {
		var err error
		if o.client, err = client.New(o.t.Context(), o.cfg); err != nil {
			o.t.Fatal(err)
		}
		o.t.Cleanup(func() { _ = o.client.Close() })
		o.player = o.client.Player("token", "w")
	}
	for range steps {
		o.steps++
		began := time.Now()
		if _, err := o.player.Play(o.t.Context(), step(o.steps)); err != nil {
			o.t.Error(err)
		}
		took = append(took, time.Since(began).Round(time.Millisecond))
		pass(2 * time.Second)
	}
	return took
}

func (o *outage) blockUDP() {
	for _, n := range regions {
		o.kill(n.Address)
	}
}

func (o *outage) lose(address string) {
	o.kill(address)
	o.lost.Store(address, true)
}

func TestOutage_DialsBackOffWhileUDPIsBlocked(t *testing.T) {
	withOutage(t, func(t *testing.T, o *outage) {
		o.blockUDP()
		o.play(300)
		if overQUIC, _ := o.reach.Handshakes(); overQUIC > 65 {
			t.Errorf("%d QUIC dials in ten minutes", overQUIC)
		}
	})
}

func TestOutage_ANodeIsLostSoonAfterUDP(t *testing.T) {
	withOutage(t, func(t *testing.T, o *outage) {
		o.play(5)
		o.blockUDP()
		o.play(1)
		o.lose("eu:1")
		if took := o.play(1)[0]; took > 1600*time.Millisecond {
			t.Errorf("the failover took %s", took)
		}
	})
}

func TestOutage_ANodeIsLostTogetherWithUDP(t *testing.T) {
	withOutage(t, func(t *testing.T, o *outage) {
		o.play(5)
		o.blockUDP()
		o.lose("eu:1")
		if took := o.play(1)[0]; took > 2*time.Second {
			t.Errorf("the failover took %s", took)
		}
	})
}

func TestOutage_TheOnlyNodeFailsAfterItsAcknowledgement(t *testing.T) {
	for _, fault := range []string{"restart", "blocked UDP"} {
		t.Run(fault, func(t *testing.T) {
			withOutage(t, func(t *testing.T, o *outage) {
				o.cfg.Nodes = regions[:1]
				o.bank.script = func(*seen) action { return action{applied: true, after: 100 * time.Millisecond} }
				fail := o.blockUDP
				if fault == "restart" {
					credentials := issue(t, o.authority, "eu", "eu")
					fail = func() { o.restart("eu", credentials) }
					fail() // stateless resets need the same credentials before and after
				}
				o.play(5)
				var failing sync.WaitGroup
				defer failing.Wait()
				failing.Go(func() {
					pass(60 * time.Millisecond)
					fail()
				})
				if took := o.play(1)[0]; took > 2500*time.Millisecond {
					t.Errorf("the step took %s", took)
				}
			})
		})
	}
}

// restart replaces a node without a word to its clients.
func (o *outage) restart(name string, credentials *transport.Credentials) {
	o.kill(name)
	defer o.revive(name)
	if err := o.nodes[name].stop(); err != nil {
		o.t.Error(err)
	}
	pass(500 * time.Millisecond)
	socket, err := o.net.ListenPacket(name, 1)
	if err != nil {
		o.t.Error(err)
		return
	}
	*o.nodes[name] = *listen(o.t, &branch{bank: o.bank, node: name}, credentials, socket, nil)
}

func TestClose_EndsCallsInFlight(t *testing.T) {
	withOutage(t, func(t *testing.T, o *outage) {
		o.bank.script = func(s *seen) action { return action{applied: true, silent: s.number > 1} }
		o.play(1)
		time.AfterFunc(time.Second, func() { _ = o.client.Close() })
		began := time.Now()
		_, err := o.player.Play(t.Context(), step(2))
		if took := time.Since(began); client.EffectOf(err) != client.Unknown || took > 1500*time.Millisecond {
			t.Errorf("after %s: %v", took, err)
		}
	})
}

func TestOutage_TheErrorNamesTheAddress(t *testing.T) {
	withOutage(t, func(t *testing.T, o *outage) {
		o.cfg.Nodes = regions[:1]
		o.lose("eu:1")
		o.play(0)
		_, err := o.player.Play(t.Context(), step(1))
		if client.EffectOf(err) != client.NotAppliedRetryable || !strings.Contains(err.Error(), "connect to eu:1") {
			t.Error(err)
		}
	})
}
