package client

import (
	"context"
	"math/rand/v2"
	"net/http"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// playerAuth holds the player credentials used to open the standby stream.
type playerAuth struct{ token, wallet string }

// read sends a stale wallet read, which the node serves locally.
func (s playerAuth) read(ctx context.Context, n *node) error {
	ctx = context.WithValue(ctx, attemptKey{}, &attempt{token: s.token})
	_, err := n.playerWallet(ctx, &edgereelv1.GetWalletRequest{Wallet: s.wallet, Stale: true})
	return err
}

// keepStream is called after a player's step. If the step went over HTTP while the
// stream to n was still opening, keepStream sends a wallet read on that stream, so
// that the node does not close it as unused. See lane.prove.
func (c *Client) keepStream(n *node, player playerAuth) {
	if n.lane == nil {
		return
	}
	n.lane.prove(func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, c.cfg.ProbeWait)
		defer cancel()
		if err := player.read(ctx, n); err != nil {
			c.cfg.Logger.Debug("a new play stream did not respond", "node", n.Name, "error", err)
		}
	})
}

// rememberPlayer stores an active player's credentials if none are stored, and
// schedules the standby connection.
func (c *Client) rememberPlayer(token, wallet string) {
	if c.playerAuth.Load() != nil || !c.playerAuth.CompareAndSwap(nil, &playerAuth{token: token, wallet: wallet}) {
		return
	}
	signal(c.playerKnown)
}

// firstWarm returns a random delay before the stream to the standby node is opened.
// The delay spreads out clients that start together. It is short, so that the stream
// can still reuse the connection left by the latency probe.
func (c *Client) firstWarm() time.Duration {
	return rand.N(c.cfg.WarmEvery/20 + 1) //nolint:gosec // jitter is not security sensitive
}

// standbyFor is the minimum time for which the standby stays open after the last call.
// Even an idle connection costs a node about 50 KB.
const standbyFor = 20 * time.Second

// tend manages the standby, a connection to a second node that is ready for a
// failover. It keeps the standby open while the client is active and closes it when
// the client is idle. alone is true if the standby is closed. tend returns the new
// value of alone and the delay until its next run.
//
// Only continuous play reopens the standby, because a handshake costs a node as much
// CPU as minutes of an open connection. Occasional players need no standby, since they
// do not all reconnect at once when their node dies.
func (c *Client) tend(ctx context.Context, alone bool) (_ bool, next time.Duration) {
	switch idle := c.since(&c.used); {
	case idle >= standbyFor:
		c.letGo()
		return true, c.cfg.WarmEvery
	case alone && c.since(&c.playing) >= standbyFor:
		return true, c.cfg.WarmEvery
	case !alone && idle >= standbyFor/2: // the player may have stopped
		return false, standbyFor - idle
	}
	c.warm(ctx)
	return false, c.cfg.WarmEvery
}

// inUse returns the node that responded last, or the nearest node if none has. The two
// differ if a player calls their shard's leader directly.
func (c *Client) inUse() int {
	c.mu.Lock()
	served := c.served
	c.mu.Unlock()
	if served < 0 {
		return c.order()[0]
	}
	return served
}

// letGo closes the streams to all nodes except the one in use.
func (c *Client) letGo() {
	served := c.inUse()
	for i, n := range c.nodes {
		if i != served && n.lane != nil {
			n.lane.letGo()
		}
	}
}

// warm sends a request to the best node outside the current region, so that its
// connection is open for a failover.
func (c *Client) warm(ctx context.Context) {
	region := c.nodes[c.inUse()].Region
	for _, i := range c.order() {
		if c.nodes[i].Region == region || c.doubts(i) {
			continue
		}
		if err := c.touch(ctx, c.nodes[i]); err != nil {
			c.cfg.Logger.Debug("standby did not respond", "node", c.nodes[i].Name, "error", err)
		}
		return
	}
}

// doubts reports whether a node failed to respond when it was last contacted.
func (c *Client) doubts(node int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.rank.health[node].doubted
}

// touch opens or keeps alive a connection to n by sending a request that n serves
// locally. If player credentials are available, it uses the play stream, so that the
// stream is already open when players fail over to n. Otherwise it uses HTTP and
// accepts any response.
func (c *Client) touch(ctx context.Context, n *node) error {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.ProbeWait)
	defer cancel()
	if auth := c.playerAuth.Load(); auth != nil && n.lane != nil && n.lane.await(ctx, auth.token) {
		err := auth.read(ctx, n)
		if err != nil {
			c.playerAuth.CompareAndSwap(auth, nil) // the token may have expired
		}
		return err
	}
	return c.touchHTTP(ctx, n)
}

// openHTTP opens HTTP connections to the two best nodes, for requests that do not fit
// on a full stream.
func (c *Client) openHTTP(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.ProbeWait)
	defer cancel()
	var both sync.WaitGroup
	for _, i := range c.order()[:min(2, len(c.nodes))] {
		both.Go(func() {
			if err := c.touchHTTP(ctx, c.nodes[i]); err != nil {
				c.cfg.Logger.Debug("node did not respond over HTTP", "node", c.nodes[i].Name, "error", err)
			}
		})
	}
	both.Wait()
}

func (c *Client) touchHTTP(ctx context.Context, n *node) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+n.Address+"/", nil)
	if err != nil {
		return err
	}
	response, err := c.cfg.HTTP.RoundTrip(request)
	if err != nil {
		return err
	}
	return response.Body.Close()
}
