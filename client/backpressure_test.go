package client_test

import (
	"slices"
	"testing"
	"time"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/client"
)

func TestPlay_WaitsForABusyNodeWithoutFailingOver(t *testing.T) {
	for _, code := range []string{"overloaded", "rate_limited"} {
		arrivals := make(chan time.Time, 100)
		script := func(s *seen) action {
			if s.number <= 3 {
				arrivals <- time.Now()
				return action{err: api.RefuseFor(time.Second, code, "busy")}
			}
			return action{applied: true}
		}
		inBubble(t, script, func(t *testing.T, c *client.Client, b *bank, _ network) {
			p := c.Player("token", "w")
			if _, err := p.Play(t.Context(), step(1)); err != nil || p.Stats().Failovers != 0 {
				t.Fatalf("%s: %v, %+v", code, err, p.Stats())
			}
			if _, err := c.Player("token", "w").Play(t.Context(), step(2)); err != nil {
				t.Fatal(err)
			}
			var nearest []bool
			for _, attempt := range b.attempts("play") {
				nearest = append(nearest, attempt.node == "eu")
			}
			if !slices.Equal(nearest, []bool{true, true, true, false, true}) {
				t.Errorf("%s: attempts on the nearest node: %v", code, nearest)
			}
			first, second, third := <-arrivals, <-arrivals, <-arrivals
			if a, b := second.Sub(first), third.Sub(second); min(a, b) < time.Second || a == b {
				t.Errorf("%s: waited %s and %s, want a second plus jitter", code, a, b)
			}
		})
	}
}

func TestPlay_WaitsOutTheGameCycleAtOneNode(t *testing.T) {
	script := func(s *seen) action {
		if s.number <= 4 {
			return action{err: api.RefuseFor(time.Second, "too_fast", "wait")}
		}
		return action{applied: true}
	}
	inBubble(t, script, func(t *testing.T, c *client.Client, _ *bank, _ network) {
		p, began := c.Player("token", "w"), time.Now()
		_, err := p.Play(t.Context(), step(1))
		if stats := p.Stats(); err != nil || stats.Failovers != 0 || stats.Attempts != 5 || time.Since(began) < 4*time.Second {
			t.Errorf("%v, %+v after %s", err, stats, time.Since(began))
		}
	})
}
