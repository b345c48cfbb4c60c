package client_test

import (
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/client"
)

// In an area that is cut off, the near nodes name the cause and the far ones are silent.
func TestCall_ReportsAnUnreachableShardRatherThanSilence(t *testing.T) {
	script := func(s *seen) action {
		if s.number == 1 {
			return action{err: api.Refuse("unreachable", "node eu-west-1 was not reached")}
		}
		return action{silent: true}
	}
	synctest.Test(t, func(t *testing.T) {
		cfg, _ := overStreams(t, newBank(script))
		c, err := client.New(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		_, err = c.Player("token", "w").Play(t.Context(), step(1))
		if client.CodeOf(err) != "unreachable" || client.EffectOf(err) != client.Unknown {
			t.Errorf("got %v, want the code unreachable and an unknown effect", err)
		}
	})
}
