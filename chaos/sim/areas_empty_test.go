package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestAreas_EmptyDisksStopOnlyTheirArea(t *testing.T) {
	tier.CI(t)
	inBubble(t, func(t *testing.T) {
		withWorld(t, ClusterConfig{Areas: 2, backedUp: true}, func(w *areaWorld) {
			admin, eu, us := w.admin(), w.lobby(brandIn("eu"), w.connect("eu-west")), w.lobby(brandIn("us"), w.connect("us-east"))
			w.must(us.visit("early"))
			w.must(w.backUpNow(w.ctx, admin.Client))
			w.Kill(0, 3, 4, 5)
			w.cutOff(true, 1)
			for i := 3; i < 6; i++ {
				w.must(w.members[i].replaceDisk(nil))
				w.must(w.Start(w.ctx, i))
			}
			wait.For(w.ctx, 10*time.Second)
			if _, err := us.open("late", ""); err == nil {
				t.Error("the empty area opened a wallet")
			}
			w.cutOff(false, 1)
			node, err := admin.Client.Node(w.members[0].Name, w.operatorToken)
			w.must(err)
			var state *edgereelv1.GetBackupResponse
			w.eventually("eu knows that us is behind", func() (err error) {
				if state, err = node.GetBackup(w.ctx, &edgereelv1.GetBackupRequest{}); !slices.Equal(state.GetBehindAreas(), []string{"us"}) {
					return fmt.Errorf("%v: %w", state, err)
				}
				return nil
			})
			w.must(eu.visit("late"))
			wait.For(w.ctx, 12*time.Second)
			later, err := node.GetBackup(w.ctx, &edgereelv1.GetBackupRequest{})
			if err != nil || later.GetGrowingElsewhere() || later.GetGroups()[1].GetSeq() <= state.GetGroups()[1].GetSeq() {
				t.Errorf("the backup of eu must grow, and pass for no other cluster's: %v after %v, %v", later, state, err)
			}
			if _, err := eu.open("abroad", "us-east"); err == nil || client.EffectOf(err) == client.NotApplied {
				t.Errorf("a wallet in the empty area: %v", err)
			}
		})
	})
}

// eventually is like await, but tolerates members that are down.
func (w *areaWorld) eventually(what string, holds func() error) {
	w.t.Helper()
	poll.Schedule{Limit: 2 * time.Minute, Interval: 250 * time.Millisecond}.NoError(w.t, what, holds)
}
