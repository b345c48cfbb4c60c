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
		if err := c.SwitchCaps(t.Context(), 2); err != nil || c.switches != 1 {
			t.Errorf("got %v after %d requests, want success after one", err, c.switches)
		}
		c.nodes["b"].change = nil
		if err := c.SwitchCaps(t.Context(), 2); client.CodeOf(err) != "partly_activated" {
			t.Errorf("a voter never confirms the rule: got %v", err)
		}
	})
}
