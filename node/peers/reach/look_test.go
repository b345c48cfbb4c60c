package reach

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/simnet"
)

// hosts are three hosts, 40 ms apart, on which no node runs.
type hosts struct {
	network *simnet.Network
	creds   map[string]*transport.Credentials
	// wrong has, for a host, another one that it looks for at a port where nobody listens.
	wrong map[string]string
}

var names = []string{"ap", "eu", "us"}

func newHosts(t *testing.T) *hosts {
	t.Helper()
	h := &hosts{
		network: simnet.New(simnet.Config{Rand: rand.New(rand.NewPCG(1, 2)), Default: simnet.Path{Delay: 20 * time.Millisecond}}),
		creds:   map[string]*transport.Credentials{},
	}
	t.Cleanup(func() { _ = h.network.Close() })
	from, to := time.Now().Add(-time.Hour), time.Now().Add(time.Hour)
	authority, err := transport.NewAuthority(transport.AuthorityConfig{Cluster: "test", NotBefore: from, NotAfter: to})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		issued, err := authority.Issue(transport.IssueConfig{
			Identity: transport.Identity{Cluster: "test", Role: transport.RoleNode, Region: name, Node: name}, NotBefore: from, NotAfter: to,
		})
		if err == nil {
			h.creds[name], err = issued.Credentials(nil)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return h
}

func (h *hosts) socket(t *testing.T, name string) net.PacketConn {
	t.Helper()
	conn, err := h.network.ListenPacket(name, 7443)
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

// look is what one host finds within 30 s, with a clock that is ahead.
func (h *hosts) look(t *testing.T, name string, ahead time.Duration) map[string]Peer {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	peers := map[string]string{}
	for _, other := range names {
		port := "7443"
		if h.wrong[name] == other {
			port = "7444"
		}
		if other != name {
			peers[other] = net.JoinHostPort(h.network.AddHost(other).String(), port)
		}
	}
	found, err := Look(ctx, Config{
		Conn: h.socket(t, name), Credentials: h.creds[name], Peers: peers, Now: func() time.Time { return time.Now().Add(ahead) },
	})
	if err != nil {
		t.Error(err)
	}
	return found
}

// all has the hosts look one after the other, some seconds apart.
func (h *hosts) all(t *testing.T, ahead map[string]time.Duration) map[string]map[string]Peer {
	t.Helper()
	found := map[string]map[string]Peer{}
	var guard sync.Mutex
	var work sync.WaitGroup
	for i, name := range names {
		work.Go(func() {
			<-time.After(time.Duration(i) * 3 * time.Second)
			peers := h.look(t, name, ahead[name])
			guard.Lock()
			defer guard.Unlock()
			found[name] = peers
		})
	}
	work.Wait()
	return found
}

func TestLook_HostsThatLookTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ahead := map[string]time.Duration{"us": 3 * time.Second}
		began := time.Now()
		for name, peers := range newHosts(t).all(t, ahead) {
			if len(peers) != len(names)-1 {
				t.Errorf("%s found %d peers", name, len(peers))
			}
			for _, p := range peers {
				off := p.ClockAhead - (ahead[p.Node] - ahead[name])
				if p.To != Open || p.From != Open || p.Err != nil || off.Abs() > p.RoundTrip/2+time.Millisecond || p.RoundTrip < 40*time.Millisecond {
					t.Errorf("%s found %+v", name, p)
				}
			}
		}
		if took := time.Since(began); took > 15*time.Second {
			t.Errorf("they took %s", took)
		}
	})
}

// A host on which nobody looks, and one that others reach but that does not reach them, as
// behind a firewall that drops what it has not asked for.
func TestLook_WaysThatAreClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHosts(t)
		h.wrong = map[string]string{"eu": "ap"}
		var work sync.WaitGroup
		var ap, eu map[string]Peer
		work.Go(func() { ap = h.look(t, "ap", 0) })
		work.Go(func() { eu = h.look(t, "eu", 0) })
		work.Wait()
		for _, c := range []struct {
			p        Peer
			to, from Way
		}{{ap["us"], Closed, Closed}, {eu["us"], Closed, Closed}, {ap["eu"], Open, Closed}, {eu["ap"], Closed, Open}} {
			if c.p.To != c.to || c.p.From != c.from || c.p.Err == nil {
				t.Errorf("found %+v, want to %d and from %d", c.p, c.to, c.from)
			}
		}
	})
}

// dialResult is what every dial ends with.
type dialResult struct{ err error }

func (d dialResult) CheckAddress(context.Context, string) error { return d.err }

func TestServe(t *testing.T) {
	if _, err := Serve(t.Context(), dialResult{}, "eu", time.Now); err != nil {
		t.Error(err)
	}
	_, err := Serve(t.Context(), dialResult{errors.New("silent")}, "eu", time.Now)
	var code *transport.CodeError
	if !errors.As(err, &code) || code.Code != codeNoWayBack {
		t.Errorf("a node that could not call back answered %v", err)
	}
	if got := fmt.Sprint(refusal(&transport.CallError{})); got != "" {
		t.Errorf("a call without an answer has the code %q", got)
	}
}
