package client

import (
	"context"
	"math/rand/v2"
	"net/http"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// seat is whose token opens the play stream to the standby.
type seat struct{ token, wallet string }

// read makes a request that the node answers by itself.
func (s seat) read(ctx context.Context, n *node) error {
	ctx = context.WithValue(ctx, attemptKey{}, &attempt{token: s.token})
	_, err := n.playerWallet(ctx, &edgereelv1.GetWalletRequest{Wallet: s.wallet, Stale: true})
	return err
}

// keepStream has a node keep the stream that opened while HTTP carried a player's step.
func (c *Client) keepStream(n *node, player seat) {
	if n.lane == nil {
		return
	}
	n.lane.prove(func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, c.cfg.ProbeWait)
		defer cancel()
		if err := player.read(ctx, n); err != nil {
			c.cfg.Logger.Debug("a new play stream did not answer", "node", n.Name, "error", err)
		}
	})
}

// sits notes a player who plays. The first one has the standby warmed soon.
func (c *Client) sits(token, wallet string) {
	if c.seat.Load() != nil || !c.seat.CompareAndSwap(nil, &seat{token: token, wallet: wallet}) {
		return
	}
	signal(c.seated)
}

// firstWarm spreads the standbys of players who come together, and is short enough to find
// the standby's connection from its probe.
func (c *Client) firstWarm() time.Duration {
	return rand.N(c.cfg.WarmEvery/20 + 1) //nolint:gosec // spreads connections, guards nothing
}

// standbyFor is how long after the last call the standby is kept at least. An open
// connection costs a node some 50 KB, whoever sits behind it.
const standbyFor = 20 * time.Second

// tend keeps the standby's connection open while calls are made, and lets it go after the
// last one; alone says that it did, and next is when to look again. It is opened again for a
// player who plays on, not for a single call: a handshake takes a node as much time as
// minutes of an open connection, and who plays a step now and then does not come together
// with thousands when his node dies.
func (c *Client) tend(ctx context.Context, alone bool) (_ bool, next time.Duration) {
	switch idle := c.since(&c.used); {
	case idle >= standbyFor:
		c.letGo()
		return true, c.cfg.WarmEvery
	case alone && c.since(&c.playing) >= standbyFor:
		return true, c.cfg.WarmEvery
	case !alone && idle >= standbyFor/2: // he may have stopped
		return false, standbyFor - idle
	}
	c.warm(ctx)
	return false, c.cfg.WarmEvery
}

// inUse is the node that answered last, the nearest one before any did. The two differ for
// a player who goes straight to his shard's leader.
func (c *Client) inUse() int {
	c.mu.Lock()
	served := c.served
	c.mu.Unlock()
	if served < 0 {
		return c.order()[0]
	}
	return served
}

// letGo ends the streams to all nodes but the one that is in use.
func (c *Client) letGo() {
	served := c.inUse()
	for i, n := range c.nodes {
		if i != served && n.lane != nil {
			n.lane.letGo()
		}
	}
}

// warm uses the connection to the best node outside the region of the one in use, so that a
// failover finds it open.
func (c *Client) warm(ctx context.Context) {
	region := c.nodes[c.inUse()].Region
	for _, i := range c.order() {
		if c.nodes[i].Region == region || c.doubts(i) {
			continue
		}
		if err := c.touch(ctx, c.nodes[i]); err != nil {
			c.cfg.Logger.Debug("standby did not answer", "node", c.nodes[i].Name, "error", err)
		}
		return
	}
}

// doubts says whether a node was silent when it was asked last.
func (c *Client) doubts(node int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.rank.standing[node].doubted
}

// touch makes a request that the node answers by itself: over the play stream where a
// player is known to open it, so that thousands who lose their node at once need no
// handshake; any answer over HTTP will do otherwise.
func (c *Client) touch(ctx context.Context, n *node) error {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.ProbeWait)
	defer cancel()
	if seat := c.seat.Load(); seat != nil && n.lane != nil && n.lane.await(ctx, seat.token) {
		err := seat.read(ctx, n)
		if err != nil {
			c.seat.CompareAndSwap(seat, nil) // its token may have ended
		}
		return err
	}
	return c.touchHTTP(ctx, n)
}

// openHTTP has connections for what finds no place on a stream, at the nearest node and at
// the one that is asked after it.
func (c *Client) openHTTP(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.ProbeWait)
	defer cancel()
	var both sync.WaitGroup
	for _, i := range c.order()[:min(2, len(c.nodes))] {
		both.Go(func() {
			if err := c.touchHTTP(ctx, c.nodes[i]); err != nil {
				c.cfg.Logger.Debug("node did not answer over HTTP", "node", c.nodes[i].Name, "error", err)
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
