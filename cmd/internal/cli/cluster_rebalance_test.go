package cli

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/admin/admintest"
)

func TestWaiting_SaysHowToActivate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var said, final strings.Builder
		h := admintest.Nodes{"a": statusNode{status: joinStatus()}}.Connect(t, "admin", "a", admin.Options{Progress: &said})
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		err := h.Until(ctx, func(*client.NodeCaller) (bool, error) {
			return false, &client.Error{Effect: client.NotAppliedRetryable, Code: "not_activated", Hint: "Activate."}
		})
		if !strings.Contains(said.String(), "Activate.") {
			t.Errorf("the progress has no hint: %s", &said)
		}
		report(&final, err, "", false)
		if want := "edgereel: not_applied_retryable: timed out; run the command again to continue: not_activated\n  Activate.\n"; final.String() != want {
			t.Errorf("the error is %q, want %q", &final, want)
		}
	})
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
