package client

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// playerAuth holds the player credentials used to open the standby stream.
type playerAuth struct{ token, wallet string }

// read sends a stale wallet read, which the node serves locally.
func (s playerAuth) read(ctx context.Context, n *node, standby bool) error {
	ctx = context.WithValue(ctx, attemptKey{}, &attempt{token: s.token, isPlayer: true, background: true, standby: standby})
	_, err := n.playerWallet(ctx, &edgereelv1.GetWalletRequest{Wallet: s.wallet, Stale: true})
	return err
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
	return jitter(c.cfg.WarmEvery / 20)
}

// standbys is the number of other regions to which an active client keeps a connection. With
// two, the loss of a region causes no handshake: the player still has a standby afterwards, and
// reaches the shard's next leader wherever it is.
const standbys = 2

// standbyFor is the minimum time for which the standby stays open after the last call.
// Even an idle connection costs a node about 50 KB.
const standbyFor = 20 * time.Second

// tend keeps the standby connections open while the client is active, and closes them when it
// is idle. alone is true if they are closed. tend returns the new value of alone and the delay
// until its next run.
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
	for _, n := range c.standbyNodes() {
		c.warm(ctx, n)
	}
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

// servedBy records the node that completed a call. A stream that the player has left becomes a
// standby at once. Otherwise each move would take a second place at full nodes until the next
// keep-alive, and players who move would keep newcomers out.
func (h *handle) servedBy(n *node) {
	if left := h.served.Swap(n); h.isPlayer && left != nil && left != n && left.lane != nil {
		if stream := left.lane.proven.Load(); stream != nil {
			stream.StandBy()
		}
	}
	h.c.answered(n)
}

// standbyNodes returns the best node of each of the nearest regions, other than the one in use.
func (c *Client) standbyNodes() (chosen []*node) {
	regions := []string{c.nodes[c.inUse()].Region}
	for _, i := range c.order() {
		// A handshake that is merely slow is taken over, or it would have to be repeated.
		n := c.nodes[i]
		if len(chosen) < standbys && !slices.Contains(regions, n.Region) && (!c.doubts(i) || n.lane.hasProbeConnection()) {
			regions, chosen = append(regions, n.Region), append(chosen, n)
		}
	}
	return chosen
}

// keepProbeConnections opens streams on the probes' connections that an active player will
// need, for example to a node that has come back. The nodes would otherwise close them.
func (c *Client) keepProbeConnections(ctx context.Context) {
	if c.cfg.WarmEvery < 0 || c.playerAuth.Load() == nil || c.since(&c.playing) >= standbyFor {
		return
	}
	for _, n := range append(c.standbyNodes(), c.nodes[c.order()[0]]) {
		if n.lane.hasProbeConnection() {
			c.warm(ctx, n)
		}
	}
}

// warm opens or keeps alive the connection to n, in the background.
func (c *Client) warm(ctx context.Context, n *node) {
	if n.lane.atLimit() || !n.warming.CompareAndSwap(false, true) {
		return
	}
	c.work.Go(func() {
		defer n.warming.Store(false)
		if err := c.touch(ctx, n); err != nil && (classify(err).silent || errors.Is(err, errNotAsked)) {
			c.cfg.Logger.Debug("standby did not respond", "node", n.Name, "error", err)
			c.suspect(n)
		}
	})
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
	ctx, cancel := context.WithTimeout(ctx, streamDial)
	defer cancel()
	if auth := c.playerAuth.Load(); auth != nil && n.lane != nil {
		began := c.cfg.Now()
		err := auth.read(ctx, n, n.index != c.inUse())
		if err == nil {
			c.bound(n, c.cfg.Now().Sub(began))
		}
		if err != nil && classify(err).effect == NotApplied {
			c.playerAuth.CompareAndSwap(auth, nil) // the token may have expired
		}
		return err
	}
	if n.lane.connected() {
		return nil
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
