package reach

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/transport"
)

// Way is the reachability in one direction between two nodes.
type Way int

// The possible values of Peer.To and Peer.From.
const (
	Open Way = iota + 1
	Closed
)

// Peer is the result of probing another node.
type Peer struct {
	Node string
	// To is the reachability from this host to the node, and From is the reverse.
	To, From Way
	// ClockAhead is how far the node's clock is ahead of ours, accurate to half of
	// RoundTrip.
	ClockAhead, RoundTrip time.Duration
	// Err explains why a direction is closed.
	Err error
}

func (p *Peer) settled() bool { return p.To == Open && p.From != Closed }

// with merges a later result into p. A direction that worked once stays Open.
func (p Peer) with(later Peer) Peer {
	if p.To == Open {
		later.To = Open
	}
	if p.From == Open {
		later.From = Open
	}
	if later.RoundTrip == 0 {
		later.ClockAhead, later.RoundTrip = p.ClockAhead, p.RoundTrip
	}
	if later.settled() {
		later.Err = nil
	}
	return later
}

// Config identifies this host and the peers to probe.
type Config struct {
	// Conn is the socket of the node's own mesh address; Look closes it.
	Conn        net.PacketConn
	Credentials *transport.Credentials
	// Peers are the mesh addresses of the other nodes by name.
	Peers map[string]string
	Now   func() time.Time
}

// again is the delay between probes of a peer. linger is how long Look keeps
// responding after it has finished, so that peers running the same check can finish
// too.
const (
	again  = 500 * time.Millisecond
	linger = 2 * time.Second
)

// Look probes every peer until both directions are open or ctx is done. Unreachable
// peers are reported in the result, not as an error.
func Look(ctx context.Context, cfg Config) (map[string]Peer, error) {
	endpoint, err := transport.NewEndpoint(transport.EndpointConfig{
		PacketConn: cfg.Conn, Credentials: cfg.Credentials, Accept: transport.MeshALPNs(), Now: cfg.Now,
	})
	if err != nil {
		return nil, errors.Join(err, cfg.Conn.Close())
	}
	l := &look{now: cfg.Now, found: make(chan Peer)}
	mesh, err := transport.NewMesh(transport.MeshConfig{Endpoint: endpoint, Resolve: func(node string) (string, error) {
		if at, ok := cfg.Peers[node]; ok {
			return at, nil
		}
		return "", fmt.Errorf("node %s is not among the peers in this node's configuration", node)
	}})
	if err != nil {
		return nil, errors.Join(err, endpoint.Close())
	}
	if l.calls, err = transport.NewRPC(transport.RPCConfig{Mesh: mesh, Handler: l.serve}); err != nil {
		return nil, errors.Join(err, mesh.Close(), endpoint.Close())
	}
	looking, end := context.WithCancel(ctx)
	defer end()
	l.over = looking.Done()
	var work sync.WaitGroup
	served := make(chan error, 1)
	work.Go(func() { served <- endpoint.Run(looking) })
	for node := range cfg.Peers {
		work.Go(func() { l.callUntilOpen(looking, node) })
	}
	peers := l.gather(ctx, cfg.Peers)
	end()
	err = errors.Join(mesh.Close(), endpoint.Close())
	work.Wait()
	return peers, errors.Join(err, <-served)
}

type look struct {
	calls *transport.RPC
	now   func() time.Time
	found chan Peer
	over  <-chan struct{}
}

// gather collects the probe results of all peers.
func (l *look) gather(ctx context.Context, nodes map[string]string) map[string]Peer {
	peers := map[string]Peer{}
	for node := range nodes {
		peers[node] = Peer{Node: node, To: Closed, From: Closed, Err: errors.New("no response")}
	}
	var stayed <-chan time.Time
	for len(peers) > 0 {
		select {
		case <-ctx.Done():
			return peers
		case <-stayed:
			return peers
		case p := <-l.found:
			if known, ok := peers[p.Node]; ok {
				peers[p.Node] = known.with(p)
			}
		}
		open := 0
		for _, p := range peers {
			if p.settled() {
				open++
			}
		}
		if open == len(peers) && stayed == nil {
			stayed = time.After(linger)
		}
	}
	return peers
}

func (l *look) tell(p Peer) {
	select {
	case l.found <- p:
	case <-l.over:
	}
}

// callUntilOpen asks one node to call back until it has done so.
func (l *look) callUntilOpen(ctx context.Context, node string) {
	for {
		p := l.call(ctx, node)
		if ctx.Err() != nil {
			return
		}
		l.tell(p)
		if p.settled() || !wait.For(ctx, again) {
			return
		}
	}
}

func (l *look) call(ctx context.Context, node string) Peer {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	_, err := ask(ctx, l.calls, node, Method, l.now)
	var c clock
	if err == nil {
		c, err = readClock(ctx, l.calls, node, l.now)
	}
	switch {
	case err == nil:
		return Peer{Node: node, To: Open, From: Open, ClockAhead: c.ahead, RoundTrip: c.took}
	case refusal(err) != "":
		return Peer{Node: node, To: Open, From: Closed, Err: err}
	default:
		return Peer{Node: node, To: Closed, From: Closed, Err: err}
	}
}

// serve handles probes from other hosts. A successful callback proves both directions
// for this host too.
func (l *look) serve(ctx context.Context, peer transport.Identity, method string, _ []byte) ([]byte, error) {
	switch method {
	case MethodClock:
		return answerClock(l.now)
	case Method:
		c, err := callBack(ctx, l.calls, peer.Node, l.now)
		if err != nil {
			l.tell(Peer{Node: peer.Node, To: Closed, From: Open, Err: err})
			return nil, err
		}
		l.tell(Peer{Node: peer.Node, To: Open, From: Open, ClockAhead: c.ahead, RoundTrip: c.took})
		return answerClock(l.now)
	}
	return nil, &transport.CodeError{Code: transport.CodeNoHandler, Err: fmt.Errorf("no node runs here yet: it does not serve %q", method)}
}
