package sim

import (
	"fmt"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestAreas_AStudioLearnsWhyAChangeWaits(t *testing.T) {
	tier.CI(t)
	inBubble(t, func(t *testing.T) {
		withWorld(t, ClusterConfig{Areas: 2}, func(w *areaWorld) {
			studio := w.connect("us-east").Studio(w.operatorToken)
			w.must(w.lobby(brandIn("us"), w.connect("us-east")).visit("first"))
			w.cutOff(true, 1)
			_, err := studio.Move(w.ctx, &edgereelv1.MoveReleaseRequest{Game: areaGame, Version: "1.0.0", To: "rolled_back", Person: "ben", Reason: "test"})
			if !strings.Contains(fmt.Sprint(err), "the registry") {
				t.Errorf("a rollback in an area that is cut off: %v, want an error that names the registry", err)
			}
		})
	})
}
