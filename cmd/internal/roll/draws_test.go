package roll

import (
	"testing"
	"testing/synctest"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// A pool that was set during an earlier switch can still have the old rule, although every voter
// reports the new one.
func TestSwitchCaps_AlwaysSendsARequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFake(earlier)
		for _, n := range c.nodes {
			n.change = func(s *edgereelv1.StatusResponse) { s.CapRule = 2 }
		}
		if _, err := c.SwitchCaps(t.Context(), 2); err != nil || c.switches != 1 {
			t.Errorf("got %v after %d requests, want success after one", err, c.switches)
		}
		c.nodes["b"].change = nil
		if _, err := c.SwitchCaps(t.Context(), 2); client.CodeOf(err) != "partly_activated" {
			t.Errorf("a voter never confirms the rule: got %v", err)
		}
	})
}

func TestSwitchCaps_ReturnsALaterRule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, later := range []uint32{0, 3} {
			c := newFake(earlier)
			for _, n := range c.nodes {
				n.change = func(s *edgereelv1.StatusResponse) { s.CapRule, s.LaterCapRule = 2, later }
			}
			if rule, err := c.SwitchCaps(t.Context(), 2); err != nil || rule != max(2, later) {
				t.Errorf("with the later rule %d, a switch to rule 2 returns %d, %v", later, rule, err)
			}
			if _, err := c.SwitchCaps(t.Context(), 3); (err == nil) != (later == 3) {
				t.Errorf("with the later rule %d, a switch to rule 3 returns %v", later, err)
			}
		}
	})
}
