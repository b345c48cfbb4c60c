package client_test

import (
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// TestOverlap_LateAnswerCounts: the nearest node waits for its shard's next
// leader, the one after it is dead. The player waits for the first, not for both
// in a row, and stays there.
func TestOverlap_LateAnswerCounts(t *testing.T) {
	script := func(s *seen) action {
		if s.node == "eu" {
			return action{applied: true, after: 500 * time.Millisecond}
		}
		return action{silent: true}
	}
	inBubble(t, script, func(t *testing.T, c *client.Client, b *bank, _ network) {
		player := c.Player("token", "w")
		began := time.Now()
		played, err := player.Play(t.Context(), step(1))
		if err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began); took < 500*time.Millisecond || took > 520*time.Millisecond {
			t.Errorf("answered after %s", took)
		}
		if attempts := b.attempts("play"); len(attempts) != 2 || attempts[1].node != "us" || attempts[0].body != attempts[1].body {
			t.Errorf("asked %+v", attempts)
		}
		if balance, _ := b.money(); balance != 99_900 || played.GetBalanceMinor() != balance {
			t.Errorf("balance %d, answered %d", balance, played.GetBalanceMinor())
		}
		if stats := player.Stats(); stats.Calls != 1 || stats.Attempts != 2 {
			t.Errorf("stats %+v", stats)
		}
	})
}

// TestOverlap_LateRefusal: an attempt that speaks late has spoken. A refusal of
// all is then final; without its word the effect stays unknown.
func TestOverlap_LateRefusal(t *testing.T) {
	poor := refusal(edgereelv1.Effect_EFFECT_NOT_APPLIED, "insufficient_funds")
	for name, test := range map[string]struct {
		first action
		want  client.Effect
	}{
		"refused late": {action{err: poor, after: 600 * time.Millisecond}, client.NotApplied},
		"never heard":  {action{silent: true}, client.Unknown},
		"unknown late": {
			action{err: refusal(edgereelv1.Effect_EFFECT_UNKNOWN, "leader_lost"), after: 600 * time.Millisecond}, client.Unknown,
		},
	} {
		t.Run(name, func(t *testing.T) {
			script := func(s *seen) action {
				if s.number == 1 {
					return test.first
				}
				return action{err: poor}
			}
			inBubble(t, script, func(t *testing.T, c *client.Client, _ *bank, _ network) {
				began := time.Now()
				_, err := c.Player("token", "w").Play(t.Context(), step(1))
				if client.EffectOf(err) != test.want {
					t.Errorf("%v, want %s", err, test.want)
				}
				if took := time.Since(began); test.want == client.NotApplied && took > 2*time.Second {
					t.Errorf("known after %s", took)
				}
			})
		})
	}
}

// TestOverlap_BusyIsNotSilent: where answers take long of late, nobody is asked
// twice for it.
func TestOverlap_BusyIsNotSilent(t *testing.T) {
	busy := 200 * time.Millisecond
	script := func(s *seen) action {
		if s.number > 60 {
			return action{applied: true, after: 3 * busy}
		}
		return action{applied: true, after: busy}
	}
	inBubble(t, script, func(t *testing.T, c *client.Client, b *bank, _ network) {
		player := c.Player("token", "w")
		for number := range uint64(61) {
			if _, err := player.Play(t.Context(), step(number+1)); err != nil {
				t.Fatal(err)
			}
		}
		if n := len(b.attempts("play")); n != 61 {
			t.Errorf("%d attempts for 61 steps", n)
		}
	})
}
