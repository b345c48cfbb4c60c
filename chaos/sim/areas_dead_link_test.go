package sim

import (
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/tier"
)

// The link joins the registry's leader to a voter of another area that has no vote in the registry.
func TestAreas_DeadLinkBetweenAreas(t *testing.T) {
	tier.CI(t)
	inBubble(t, func(t *testing.T) {
		withWorld(t, ClusterConfig{Areas: 2}, func(w *areaWorld) {
			w.must(w.createVisitorBrand(w.ctx))
			w.must(w.checkLiveness(w.ctx, 0))
			far := "us-north-1"
			if w.members[w.registryLeader()].Region == "us-east" {
				far = "eu-north-1"
			}
			w.both(w.members[w.registryLeader()].Name, far, w.network.Cut)
			w.must(w.checkLiveness(w.ctx, 10*time.Second))
		})
	})
}
