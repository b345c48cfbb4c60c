package cli

import (
	"strings"
	"testing"
)

func TestRebalance_AsksToUpgradeAnEarlierRelease(t *testing.T) {
	said := new(slowNode).says(t, func(h *changer) error { // the node has no PlacementService
		_, err := new(clusterRebalance).start(t.Context(), h)
		report(h.err, err, "", false)
		return nil
	})
	if !strings.Contains(said, "edgereel cluster activate") {
		t.Errorf("the error does not say what to do: %s", said)
	}
}

func TestRebalance_PlanNamesDrainedVoters(t *testing.T) {
	for _, state := range []string{rebalancePlanned, rebalanceCanceled} {
		plan := rebalanceReport{State: state, Hosts: []placedHost{{Node: "a", Drained: true}, {Node: "b"}}}
		var out strings.Builder
		if err := plan.print(&out); err != nil || !strings.Contains(out.String(), "--undrain: a\n") {
			t.Errorf("the plan does not say why a stays empty (%v):\n%s", err, &out)
		}
	}
}
