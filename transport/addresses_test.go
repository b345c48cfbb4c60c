package transport

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/transport/simnet"
)

// In a namedNetwork, node b runs on the host "live" and node c on "other". Nothing listens on the
// host "closed", and "silent" drops all packets.
type namedNetwork struct {
	*simnet.Network
	t  *testing.T
	ca *testCA
	// hosts are those to which every name leads.
	hosts []string
}

func newNamedNetwork(t *testing.T, hosts ...string) *namedNetwork {
	n := &namedNetwork{t: t, ca: newTestCA(t, "names"), hosts: hosts}
	n.Network = simnet.New(simnet.Config{Rand: rand.New(rand.NewPCG(1, 2)), Default: simnet.Path{Delay: 10 * time.Millisecond}})
	t.Cleanup(func() { n.Close() })
	n.AddHost("silent")
	n.Down("silent")
	for host, node := range map[string]string{"live": "b", "other": "c"} {
		e := endpoint(t, EndpointConfig{PacketConn: n.socket(host), Credentials: n.ca.credentials(node, RoleNode)})
		for _, alpn := range []string{ALPNRPC, ALPNPlay} {
			e.Handle(alpn, func(_ context.Context, c *Conn) { <-c.Done() })
		}
		run(t, e)
	}
	return n
}

func (n *namedNetwork) socket(host string) net.PacketConn {
	socket, err := n.ListenPacket(host, 1)
	if err != nil {
		n.t.Fatal(err)
	}
	return socket
}

func (n *namedNetwork) lookUp(context.Context, string) (ips []netip.Addr, _ error) {
	for _, host := range n.hosts {
		ips = append(ips, n.AddHost(host))
	}
	return ips, nil
}

func (n *namedNetwork) mesh() *Mesh {
	e := endpoint(n.t, EndpointConfig{PacketConn: n.socket("a"), Credentials: n.ca.credentials("a", RoleNode), LookupHost: n.lookUp})
	mesh, err := NewMesh(MeshConfig{Endpoint: e, Resolve: func(string) (string, error) { return "b.test:1", nil }})
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { mesh.Close() })
	return mesh
}

func TestMesh_TriesEveryAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNamedNetwork(t, "silent", "closed", "other", "live")
		mesh := n.mesh()
		for _, within := range []time.Duration{3 * nextAddressAfter, nextAddressAfter} { // the second dial remembers
			began := time.Now()
			if err := mesh.CheckAddress(t.Context(), "b"); err != nil || time.Since(began) >= within {
				t.Errorf("got %v after %s, want a connection within %s", err, time.Since(began), within)
			}
		}
		if !mesh.Gone("b").IsZero() {
			t.Error("an address at which the node has never listened counts as evidence of its exit")
		}

		n.hosts = n.hosts[:3]
		err := mesh.CheckAddress(t.Context(), "b")
		for _, host := range n.hosts {
			if err == nil || !strings.Contains(err.Error(), n.AddHost(host).String()+": ") {
				t.Errorf("the error does not name the address of %s: %v", host, err)
			}
		}
	})
}

func TestHTTPClient_TriesEveryAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNamedNetwork(t, "silent", "live")
		c, err := NewHTTPClient(HTTPConfig{
			Roots: n.ca.credentials("a", RoleNode).Roots(), LookupHost: n.lookUp, PacketConn: func() (net.PacketConn, error) { return n.socket("a"), nil },
		})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		// A refusal does not wait for the silent address.
		began := time.Now()
		if _, err := c.DialLink(t.Context(), "localhost:1", "other/1"); !errors.Is(err, ErrNotServed) || time.Since(began) > 2*nextAddressAfter {
			t.Errorf("got %v after %s", err, time.Since(began))
		}
		link, err := c.DialLink(t.Context(), "localhost:1", ALPNPlay)
		if err != nil {
			t.Fatal(err)
		}
		defer link.Close(0, "")
		if link.MinRTT() >= nextAddressAfter || link.RTT() >= nextAddressAfter {
			t.Errorf("the round trip of %s includes the wait for the first address", link.RTT())
		}
	})
}
