package client_test

import (
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// The copy on the silent stream can still commit, so a rejection over TCP is not final.
func TestPlay_RejectedOverTCPAfterASilentStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		poor := refusal(edgereelv1.Effect_EFFECT_NOT_APPLIED, "insufficient_funds")
		b := newBank(func(*seen) action { return action{err: poor} })
		cfg, n := simulate(t, b, &lines{takes: time.Millisecond})
		cfg.Stream, cfg.Nodes = client.StreamAuto, cfg.Nodes[:1]
		c, err := client.New(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		player := c.Player("token", "w")
		if _, err := player.Play(t.Context(), step(1)); client.EffectOf(err) != client.NotApplied {
			t.Fatalf("over the stream: %v", err)
		}
		pass(time.Second)
		n.kill("player:1")
		_, err = player.Play(t.Context(), step(1))
		if arrived := len(b.attempts("play")) - 1; client.EffectOf(err) != client.Unknown || arrived == 0 {
			t.Errorf("after %d attempts over TCP: %v", arrived, err)
		}
	})
}
