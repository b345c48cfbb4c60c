package client_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"connectrpc.com/connect/v2"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/play"
	"github.com/edgereel/edgereel/transport/simnet"
)

// network is what a test can do to the way to a node (host:port).
type network interface {
	kill(address string)
	revive(address string)
}

func rtts() map[string]time.Duration {
	return map[string]time.Duration{"eu:1": 5 * time.Millisecond, "us:1": 40 * time.Millisecond, "ap:1": 90 * time.Millisecond}
}

// overWire hands requests to the nodes' HTTP handlers.
func overWire(_ *testing.T, b *bank) (client.Config, network) {
	w := &wire{handlers: map[string]http.Handler{}, down: map[string]bool{}, rtt: rtts()}
	for _, n := range regions {
		w.handlers[n.Address] = (&branch{bank: b, node: n.Name}).handler()
	}
	return client.Config{Nodes: regions, HTTP: w}, w
}

// tokenKey finds a stream's token in a request's context.
type tokenKey struct{}

// tokenOf is the token of a request, however it came.
func tokenOf(ctx context.Context) string {
	if text, ok := ctx.Value(tokenKey{}).(string); ok {
		return text
	}
	info, _ := connect.CallInfoForServerContext(ctx)
	return strings.TrimPrefix(info.RequestHeader().Get("Authorization"), "Bearer ")
}

// branchStreams serves a branch's procedures over play streams.
type branchStreams struct{ server *connect.Server }

func (branchStreams) Credential(text string) any { return text }

func (s branchStreams) Serve(ctx context.Context, r *play.Request) (play.Status, []byte) {
	body, err := api.ServeFrame(context.WithValue(ctx, tokenKey{}, r.Credential), s.server, r.Method, r.Body, r.Out)
	if err != nil {
		return play.StatusError, api.AppendFrameError(r.Out, err)
	}
	return play.StatusOK, body
}

func (branchStreams) Refuse(why play.Refusal) []byte {
	return api.AppendFrameError(nil, fmt.Errorf("refusal %d", why))
}

// listener serves a branch on one endpoint over HTTP/3 and play streams, and
// over HTTP/2 where there is TCP.
type listener struct {
	endpoint *transport.Endpoint
	public   *transport.Public
	streams  *play.Server
	ran      chan error
}

// maxInFlight is how many requests a node takes on one stream.
const maxInFlight = 200

func listen(t testing.TB, b *branch, credentials *transport.Credentials, socket net.PacketConn, tcp net.Listener) *listener {
	t.Helper()
	server, handler := b.serve()
	return listenWith(t, server, handler, credentials, socket, tcp)
}

func listenWith(t testing.TB, server *connect.Server, handler http.Handler, credentials *transport.Credentials, socket net.PacketConn, tcp net.Listener) *listener {
	t.Helper()
	l := &listener{ran: make(chan error, 1)}
	var err error
	l.endpoint, err = transport.NewEndpoint(transport.EndpointConfig{PacketConn: socket, Credentials: credentials, Accept: transport.PublicALPNs()})
	if err != nil {
		t.Fatal(err)
	}
	if l.public, err = transport.ServePublic(transport.PublicConfig{Endpoint: l.endpoint, Listener: tcp, Handler: handler}); err != nil {
		t.Fatal(err)
	}
	if l.streams, err = play.NewServer(play.ServerConfig{Endpoint: l.endpoint, Handler: branchStreams{server}, MaxInFlight: maxInFlight}); err != nil {
		t.Fatal(err)
	}
	go func() { l.ran <- l.endpoint.Run(context.Background()) }()
	return l
}

func (l *listener) stop() error {
	return errors.Join(l.streams.Close(), l.public.Close(), l.endpoint.Close(), <-l.ran)
}

// simulated is three nodes on a simulated network, by host name.
type simulated struct {
	net   *simnet.Network
	nodes map[string]*listener
	// authority issues the nodes' certificates.
	authority *transport.Authority
	// sent counts the player's packets.
	sent atomic.Int64
}

// playerSocket opens a socket whose packets are counted.
func (s *simulated) playerSocket() (net.PacketConn, error) {
	socket, err := s.net.ListenPacket("player", 0)
	if err != nil {
		return nil, err
	}
	return &counted{PacketConn: socket, Refuser: socket.(transport.Refuser), sent: &s.sent}, nil
}

type counted struct {
	net.PacketConn
	transport.Refuser
	sent *atomic.Int64
}

func (c *counted) WriteTo(packet []byte, to net.Addr) (int, error) {
	c.sent.Add(1)
	return c.PacketConn.WriteTo(packet, to)
}

func host(address string) string { return strings.TrimSuffix(address, ":1") }

func (s *simulated) kill(address string)   { s.net.Isolate(host(address)) }
func (s *simulated) revive(address string) { s.net.Rejoin(host(address)) }

// overStreams sends over play streams alone.
func overStreams(t *testing.T, b *bank) (client.Config, network) {
	t.Helper()
	return simulate(t, b, nil)
}

// simulate starts the nodes, on TCP where there are lines.
func simulate(t *testing.T, b *bank, tcp *lines) (client.Config, network) {
	t.Helper()
	s := &simulated{net: simnet.New(simnet.Config{Rand: rand.New(rand.NewPCG(1, 2))}), nodes: map[string]*listener{}}
	t.Cleanup(func() { _ = s.net.Close() })
	authority := newAuthority(t)
	s.authority = authority
	var credentials *transport.Credentials
	for _, n := range regions {
		socket, err := s.net.ListenPacket(n.Name, 1)
		if err != nil {
			t.Fatal(err)
		}
		s.net.AddHost("player")
		s.net.SetLink("player", n.Name, simnet.Path{Delay: rtts()[n.Address] / 2})
		credentials = issue(t, authority, n.Name, n.Region)
		l := listen(t, &branch{bank: b, node: n.Name}, credentials, socket, tcp.listen(n.Address))
		s.nodes[n.Name] = l
		t.Cleanup(func() {
			if err := l.stop(); err != nil {
				t.Error(err)
			}
		})
	}
	reach, err := transport.NewHTTPClient(transport.HTTPConfig{
		Roots: credentials.Roots(), LookupHost: s.net.LookupHost,
		PacketConn: s.playerSocket,
		DialTCP:    tcp.dial,
	})
	if err != nil {
		t.Fatal(err)
	}
	return client.Config{Nodes: regions, HTTP: reach, Stream: client.StreamOnly}, s
}

// lines are TCP in memory, by address; a connection takes its time. Without any, nobody
// listens.
type lines struct {
	takes time.Duration
	// busy delays the client's first write on each connection, like a queue at the node.
	busy  time.Duration
	dials atomic.Int32
	nodes sync.Map
}

type busyLine struct {
	net.Conn
	delay time.Duration
}

func (l *busyLine) Write(b []byte) (int, error) {
	if l.delay > 0 {
		pass(l.delay)
		l.delay = 0
	}
	return l.Conn.Write(b)
}

func (l *lines) listen(address string) net.Listener {
	if l == nil {
		return nil
	}
	at := line{conns: make(chan net.Conn), closed: make(chan struct{})}
	l.nodes.Store(address, at)
	return at
}

func (l *lines) dial(ctx context.Context, _, address string) (net.Conn, error) {
	if l == nil {
		return nil, syscall.ECONNREFUSED
	}
	select {
	case <-time.After(l.takes):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	found, _ := l.nodes.Load(address)
	near, far := net.Pipe()
	select {
	case found.(line).conns <- far:
		l.dials.Add(1)
		return &busyLine{near, l.busy}, nil
	case <-found.(line).closed:
		return nil, syscall.ECONNREFUSED
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// line is a listener in memory.
type line struct {
	conns  chan net.Conn
	closed chan struct{}
}

func (l line) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l line) Close() error {
	close(l.closed)
	return nil
}

func (l line) Addr() net.Addr { return &net.TCPAddr{} }

func newAuthority(t testing.TB) *transport.Authority {
	t.Helper()
	now := time.Now()
	authority, err := transport.NewAuthority(transport.AuthorityConfig{
		Cluster: "test", NotBefore: now.Add(-time.Hour), NotAfter: now.Add(time.Hour),
	})
	if err != nil {
		t.Fatal(err)
	}
	return authority
}

// issue makes a node's credentials, good for localhost and for its name.
func issue(t testing.TB, authority *transport.Authority, name, region string) *transport.Credentials {
	t.Helper()
	now := time.Now()
	issued, err := authority.Issue(transport.IssueConfig{
		Identity:  transport.Identity{Region: region, Node: name, Role: transport.RoleNode},
		NotBefore: now.Add(-time.Hour), NotAfter: now.Add(time.Hour), DNSNames: []string{name},
	})
	if err != nil {
		t.Fatal(err)
	}
	credentials, err := issued.Credentials(nil)
	if err != nil {
		t.Fatal(err)
	}
	return credentials
}

// pass lets virtual time go by; it is for bubbles alone.
func pass(d time.Duration) { <-time.After(d) }
