package client_test

import (
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// TestPlay_LeavesANodeThatDecidesNothing: the nearest node has lost its cluster. It
// greets everybody and answers no call. One step finds that out, the others go
// elsewhere, and only single calls try the node again, until it answers.
func TestPlay_LeavesANodeThatDecidesNothing(t *testing.T) {
	for name, bad := range map[string]action{
		"silent":  {silent: true},
		"refuses": {err: refusal(edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE, "unreachable")},
		"unknown": {err: refusal(edgereelv1.Effect_EFFECT_UNKNOWN, "unresolved"), after: 200 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			cut := false // the bank's mutex guards it
			script := func(s *seen) action {
				if cut && s.node == "eu" {
					return bad
				}
				return action{applied: true}
			}
			inBubble(t, script, func(t *testing.T, c *client.Client, b *bank, _ network) {
				setCut := func(value bool) {
					b.mu.Lock()
					defer b.mu.Unlock()
					cut = value
				}
				player := c.Player("token", "w")
				number := uint64(0)
				// play makes steps for a time and counts those that met the node.
				play := func(during time.Duration) (steps, met int) {
					for began := time.Now(); time.Since(began) < during; pass(500 * time.Millisecond) {
						number++
						steps++
						before := len(b.attempts("play"))
						if _, err := player.Play(t.Context(), step(number)); err != nil {
							t.Fatal(err)
						}
						for _, attempt := range b.attempts("play")[before:] {
							if attempt.node == "eu" {
								met++
								break
							}
						}
					}
					return steps, met
				}
				if steps, met := play(10 * time.Second); met != steps {
					t.Errorf("%d of %d steps went to the nearest node", met, steps)
				}
				setCut(true)
				if _, met := play(time.Second); met != 1 {
					t.Errorf("%d steps met the node before it was left", met)
				}
				// After 2 s, then twice as long each time, up to a minute.
				if steps, met := play(3 * time.Minute); met > 7 || met < 3 {
					t.Errorf("%d of %d steps tried the node again", met, steps)
				}
				if at := c.Nearest(); at != "us" {
					t.Errorf("players are sent to %s", at)
				}
				setCut(false)
				play(time.Minute)
				if steps, met := play(10 * time.Second); met != steps {
					t.Errorf("only %d of %d steps went to the nearest node once it answered again", met, steps)
				}
			})
		})
	}
}
