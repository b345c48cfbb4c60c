package sim

import (
	"fmt"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// The node.yaml of a voter that joined lists only the voters that were there at its invitation.
func TestAreas_AnAddedAreaRestartsWhileCutOff(t *testing.T) {
	tier.CI(t)
	inBubble(t, func(t *testing.T) {
		withWorld(t, ClusterConfig{Areas: 2}, func(w *areaWorld) {
			admin, office := w.admin(), w.lobby(operatorName, w.connect("eu-west"))
			w.must(office.visit("first"))
			founders, regions := w.members[0].config.Peers, continents.AreaRegions[2]
			for _, region := range regions {
				w.must(w.addVoter(w.ctx, admin, region))
			}
			w.rebalance(admin, &edgereelv1.RebalanceGoal{Areas: []*edgereelv1.Area{{Name: "ap", Regions: regions}}, AddShards: regions})
			w.must(createBrand(office, brandIn("ap"), "ap"))
			w.must(w.lobby(brandIn("ap"), w.connect(regions[0])).visit("before"))

			w.cutOff(true, 2)
			w.Kill(0, 6, 7, 8)
			for i := 6; i <= 8; i++ {
				// The guide invites all three before any of them starts.
				cfg := &w.members[i].config
				cfg.Peers = append(founders[:len(founders):len(founders)], cfg.Self())
				w.must(w.Start(w.ctx, i))
			}
			w.await("the area's voters find each other", func() error {
				for _, status := range w.Statuses()[6:] {
					if seen := len(status.GetMembers()); seen != len(regions) {
						return fmt.Errorf("%s knows %d members", status.GetNode(), seen)
					}
				}
				return nil
			})
			w.must(w.Recovered(w.ctx, 15*time.Second))
			w.must(w.lobby(brandIn("ap"), w.connect(regions[0])).visit("after"))
		})
	})
}
