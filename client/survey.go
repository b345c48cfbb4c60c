package client

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// restAfter is the idle time after which a client stops probing. Otherwise idle
// players would cost the nodes more than active ones.
const restAfter = time.Minute

// wake records the start of a call. The first call after an idle period requests a new
// ranking.
func (c *Client) wake(now time.Time) {
	switch pause := now.Sub(time.Unix(0, c.used.Swap(now.UnixNano()))); {
	case pause >= restAfter:
		c.ask()
	case pause < standbyFor:
		c.playing.Store(now.UnixNano())
	}
}

func (c *Client) rests() bool { return c.since(&c.used) >= restAfter }

// since returns the time elapsed since moment, which is in Unix nanoseconds.
func (c *Client) since(moment *atomic.Int64) time.Duration {
	return c.cfg.Now().Sub(time.Unix(0, moment.Load()))
}

// ask requests a new ranking of the nodes.
func (c *Client) ask() { signal(c.probe) }

// signal does a non-blocking send on a channel with capacity one.
func signal(to chan struct{}) {
	select {
	case to <- struct{}{}:
	default: // already signaled
	}
}

// watch is the background loop that ranks the nodes and keeps the standby
// connections open for a failover. It probes more often while a node is unresponsive, or
// while a node that measured nearer needs a second measurement. It does not probe
// while the client is idle.
func (c *Client) watch(ctx context.Context, first chan<- struct{}) {
	c.measure(ctx)
	close(first)
	ranking := time.NewTimer(c.pause())
	defer ranking.Stop()
	warming := time.NewTimer(max(c.cfg.WarmEvery, 0))
	defer warming.Stop()
	playerKnown, opened, alone := c.playerKnown, time.Time{}, false
	if c.cfg.WarmEvery < 0 {
		playerKnown = nil
		warming.Stop()
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.probe:
			// Delay the probe. Thousands of clients may be failing over at the same
			// time.
			ranking.Reset(c.cfg.SuspectTime/4 + jitter(c.cfg.SuspectTime))
			continue
		case <-ranking.C:
			if !c.rests() {
				c.measure(ctx)
				c.keepProbeConnections(ctx)
			}
		case <-playerKnown:
			playerKnown = nil
			warming.Reset(c.firstWarm())
			continue
		case <-c.busy:
			if now := c.cfg.Now(); now.Sub(opened) >= c.cfg.SuspectTime {
				opened = now
				c.openHTTP(ctx)
			}
			continue
		case <-warming.C:
			var next time.Duration
			alone, next = c.tend(ctx, alone)
			warming.Reset(next)
			continue
		}
		ranking.Reset(c.pause())
	}
}

// pause returns the time until the next ranking. Jitter keeps the probes of many
// clients from coinciding and distorting each other.
func (c *Client) pause() time.Duration {
	now := c.cfg.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	base := c.cfg.ProbeEvery
	if c.rank.challenger >= 0 {
		base = c.cfg.SuspectTime
	}
	for _, s := range c.rank.health {
		if s.doubted {
			base = min(base, s.recheckAfter(now, c.cfg.SuspectTime))
		}
	}
	return base - base/10 + jitter(base/5)
}

// measure concurrently probes the nodes that are due: all of them three times for a full
// ranking, and otherwise the unresponsive ones once.
func (c *Client) measure(ctx context.Context) {
	c.mu.Lock()
	due, full := c.rank.due(c.cfg.Now(), c.cfg.ProbeEvery*4/5)
	for i, known := range c.rank.rtt {
		c.nodes[i].rtt = cmp.Or(known, c.nodes[i].rtt)
	}
	c.mu.Unlock()
	rtt := make([]time.Duration, len(c.nodes))
	var probes sync.WaitGroup
	for _, i := range due {
		probes.Go(func() {
			n := c.nodes[i]
			if full || n.rtt == 0 {
				rtt[i] = c.nearest(ctx, n, 3)
			} else {
				// A node that was just unresponsive is busy, which says nothing about its distance.
				rtt[i] = min(c.nearest(ctx, n, 1), n.rtt)
			}
		})
	}
	probes.Wait()
	if ctx.Err() != nil {
		return
	}
	now := c.cfg.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, i := range due {
		c.rank.health[i].probed(rtt[i] > 0, now)
		c.rank.rtt[i] = rtt[i]
	}
	c.rank.measured(c.rank.rtt)
}

// nearest returns the shortest round-trip time of up to tries probes, or 0 if the
// first one fails.
func (c *Client) nearest(ctx context.Context, n *node, tries int) time.Duration {
	// End before New stops waiting, or one slow node would leave the first call without a ranking.
	ctx, cancel := context.WithTimeout(ctx, c.cfg.ProbeWait-c.cfg.ProbeWait/20)
	defer cancel()
	var best time.Duration
	for range tries {
		rtt, err := c.cfg.HTTP.Probe(ctx, n.Address)
		if err != nil {
			c.cfg.Logger.Debug("node did not respond to a probe", "node", n.Name, "error", err)
			break
		}
		if best == 0 || rtt < best {
			best = max(rtt, 1)
		}
	}
	return best
}
