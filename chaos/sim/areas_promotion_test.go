package sim

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/chaos/swap"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestLong_APromotionWhileAnAreaIsCutOff(t *testing.T) {
	tier.Long(t)
	const game = "harbor-lines"
	module, _, err := swap.Next(game)
	if err != nil {
		t.Fatal(err)
	}
	isNext := func(m *edgereelv1.ModuleStatus) bool {
		return m.GetLoaded() && m.GetDigest() == fmt.Sprintf("%x", sha256.Sum256(module))
	}
	inBubble(t, func(t *testing.T) {
		withWorld(t, ClusterConfig{Areas: 3}, func(w *areaWorld) {
			copiesIn := func(area int) (copies int) {
				for _, status := range w.Statuses()[3*area:][:3] {
					if slices.ContainsFunc(status.GetModules(), isNext) {
						copies++
					}
				}
				return copies
			}
			w.must(w.lobby(operatorName, w.connect("eu-west")).visit("first"))
			w.cutOff(true, 2)
			next := swap.Swap{Studio: w.connect("eu-west", "eu-west-1").Studio(w.operatorToken), Game: game, Reason: "test", Rounds: 2000}
			w.must(next.Push(w.ctx))
			w.must(next.Live(w.ctx))
			if eu, us, ap := copiesIn(0), copiesIn(1), copiesIn(2); eu < 2 || us < 2 || ap > 0 {
				t.Errorf("after the promotion, the areas have %d, %d and %d copies", eu, us, ap)
			}
			w.cutOff(false, 2)
			w.await("the area fetches the module", func() error {
				if copies := copiesIn(2); copies < 3 {
					return fmt.Errorf("it has %d copies", copies)
				}
				return nil
			})
		})
	})
}
