package consensus

import (
	"context"
	"errors"
	"time"

	"github.com/edgereel/edgereel/transport"
)

// witness gives a node its evidence, unless the test leaves all to the timers.
func (c *cluster) witness(n *simNode) Witness {
	if c.noHints {
		return nil
	}
	if c.noReadiness {
		return withoutReadiness{n}
	}
	return n
}

// Gone is what the node's mesh says, or the test forges.
func (n *simNode) Gone(node string) time.Time {
	n.c.mu.Lock()
	forged := n.c.forged[node]
	n.c.mu.Unlock()
	if forged {
		return time.Now().Add(time.Nanosecond)
	}
	return n.mesh.Gone(node)
}

func (n *simNode) RTT(node string) (time.Duration, bool) { return n.mesh.RTT(node) }

func (n *simNode) Testify(ctx context.Context, node string, _ uint32, question []byte) ([]byte, error) {
	return n.rpc.Call(ctx, node, "testify", question)
}

// present is the node's group while it is up.
func (n *simNode) present() *Group {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	if !n.up {
		return nil
	}
	return n.group
}

func (n *simNode) serve(ctx context.Context, _ transport.Identity, method string, question []byte) ([]byte, error) {
	g := n.present()
	if g == nil {
		return nil, errors.New("not open yet")
	}
	if method == "compare" {
		return g.Compare(question)
	}
	return g.Testify(ctx, question)
}

func (n *simNode) suspect(node string) {
	if g := n.present(); g != nil {
		g.Suspect(node)
	}
}

// kill ends a node's process at once; its host lives on and refuses packets.
// What is left of it in this process is cleared away meanwhile.
func (c *cluster) kill(name string) {
	c.t.Helper()
	n := c.nodes[name]
	c.mu.Lock()
	n.up, n.died = false, time.Now()
	c.mu.Unlock()
	_ = n.socket.Close()
	n.cleared = make(chan struct{})
	go func() {
		defer close(n.cleared)
		// As in crash: raft meets the dead store only where it can bear it.
		settle(time.Millisecond)
		n.store.Abandon()
		n.journal.Abandon(0)
		_ = n.group.Close()
		_ = n.mesh.Close()
		_ = n.endpoint.Close()
		<-n.served //nolint:errcheck // it ends with the endpoint's error
		_ = n.journal.Close()
		_ = n.store.Close()
	}()
}

// revive starts a killed node again.
func (c *cluster) revive(name string) {
	c.t.Helper()
	<-c.nodes[name].cleared
	c.open(name)
}

// warm opens the connections that nodes keep between each other.
func (c *cluster) warm() {
	for _, name := range c.names {
		for _, other := range c.names {
			if n := c.nodes[name]; other != name && c.alive(n) && c.alive(c.nodes[other]) {
				for _, alpn := range []string{transport.ALPNRaft, transport.ALPNRPC} {
					_, _ = n.mesh.Conn(c.t.Context(), other, alpn)
				}
			}
		}
	}
}
