package sim

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/chaos/internal/scale"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

func TestAreas_CutOff(t *testing.T) {
	tier.CI(t)
	inBubble(t, func(t *testing.T) {
		withWorld(t, ClusterConfig{Areas: 3}, func(w *areaWorld) {
			var lobbies, restarted []lobby
			for i, area := range continents.Areas {
				// Only the first region of an area votes in the registry.
				regions := continents.AreaRegions[i]
				lobbies = append(lobbies, w.lobby(brandIn(area), w.connect(regions[0])))
				restarted = append(restarted, w.lobby(brandIn(area), w.connect(regions[1], regions[1]+"-1")))
				w.must(lobbies[i].visit("early"))
			}
			w.checkAreas(9, 3)
			abroad := w.lobby(brandIn("eu"), lobbies[2].players)
			wallet, traveller, err := abroad.seat("traveller", "ap-south")
			w.must(err)
			wait.For(w.ctx, 6*time.Second) // the pause between two snapshots of the registry

			w.cutOff(true, 0, 1, 2)
			for _, l := range lobbies {
				w.must(l.visit("at-once"))
			}
			w.Kill(0, 1, 4, 7)
			for _, member := range []int{1, 4, 7} {
				w.must(w.Start(w.ctx, member))
			}
			w.must(w.Recovered(w.ctx, 15*time.Second))
			for i, l := range restarted {
				w.must(l.visit("after-a-restart"))
				if !w.members[3*i+1].Node.RegistryActivated() {
					t.Errorf("%s has forgotten the registry", w.members[3*i+1].Name)
				}
			}

			// A player who plays in another area than the brand's can still be stopped.
			w.must(nextStep(w.ctx, traveller))
			_, err = abroad.SignOut(w.ctx, &edgereelv1.SignOutRequest{Wallet: wallet, Key: "stop"})
			w.must(err)
			if err := nextStep(w.ctx, traveller); client.CodeOf(err) != "token_revoked" {
				t.Errorf("a step after the sign-out: %v", err)
			}
			if _, err := lobbies[2].SignOut(w.ctx, &edgereelv1.SignOutRequest{Wallet: wallet, Key: "other brand"}); client.EffectOf(err) != client.NotApplied {
				t.Errorf("another brand signs the wallet out: %v", err)
			}
			// An administrator who reaches an area can halt a game there.
			if _, err := lobbies[2].SetGame(w.ctx, &edgereelv1.SetGameRequest{Game: areaGame, Reason: "test"}); client.CodeOf(err) != "shards_left" {
				t.Errorf("a halt that reaches one area: %v", err)
			}
			if _, _, err := lobbies[2].seat("after-the-halt", ""); client.CodeOf(err) != "game_disabled" {
				t.Errorf("a launch after the halt: %v", err)
			}
			for _, status := range w.Statuses() {
				if leader := status.GetRegistry().GetLeader(); leader != "" {
					t.Errorf("%s follows %s in the registry, so the areas are not cut off", status.GetNode(), leader)
				}
			}

			w.cutOff(false, 0, 1, 2)
			w.await("a brand is created", func() error { return createBrand(lobbies[0], "late", "us") })
			w.must(w.lobby("late", lobbies[1].players).visit("late"))
		})
	})
}

func createBrand(by lobby, name, area string) error {
	_, err := by.SetBrand(by.w.ctx, &edgereelv1.SetBrandRequest{Operator: name, Create: true, Jurisdiction: new("test"), Area: area, Reason: "test"})
	return err
}

func (w *areaWorld) rebalance(admin scale.Admin, goal *edgereelv1.RebalanceGoal) {
	w.t.Helper()
	ctx, cancel := wait.AtMost(w.ctx, 3*time.Minute)
	defer cancel()
	plan, err := admin.Rebalance(ctx, goal, 0)
	w.must(err)
	_, err = admin.Await(ctx, plan, scale.Ended)
	w.must(err)
}

func TestAreas_AddedAndRestored(t *testing.T) {
	tier.CI(t)
	inBubble(t, func(t *testing.T) {
		wallets, brands := map[string]string{}, []string{brandIn("eu"), brandIn("us"), brandIn("ap")}
		var backup *backupDir
		withWorld(t, ClusterConfig{Areas: 2, backedUp: true}, func(w *areaWorld) {
			admin, office := w.admin(), w.lobby(operatorName, w.connect("eu-west"))
			w.must(office.visit("first"))
			w.checkAreas(6, 2)
			for _, region := range continents.AreaRegions[2] {
				w.must(w.addVoter(w.ctx, admin, region))
			}
			for area, refusal := range map[string]string{"": "needs one of this cluster's areas", "ap": "eu, us"} {
				if err := createBrand(office, brandIn("ap"), area); !strings.Contains(fmt.Sprint(err), refusal) {
					t.Errorf("a brand in the area %q: %v, want %q", area, err, refusal)
				}
			}
			w.rebalance(admin, &edgereelv1.RebalanceGoal{
				Areas: []*edgereelv1.Area{{Name: "ap", Regions: continents.AreaRegions[2]}}, AddShards: []string{"ap-south", "ap-east"},
			})
			w.checkAreas(8, 3)
			w.must(createBrand(office, brandIn("ap"), "ap"))
			if err := createBrand(office, brandIn("ap"), "eu"); !strings.Contains(fmt.Sprint(err), "never moves") {
				t.Errorf("a brand changes its area: %v", err)
			}
			var lobbies []lobby
			for i, brand := range brands {
				lobbies = append(lobbies, w.lobby(brand, w.connect(continents.Regions[i])))
			}
			w.cutOff(true, 2)
			for i, l := range lobbies {
				wallet, _, err := l.seat("anna", "")
				w.must(err)
				w.must(l.exclude("anna"))
				wallets[brands[i]] = wallet
			}
			w.cutOff(false, 2)
			w.must(w.backUpNow(w.ctx, admin.Client))
			backup = w.backup
		})
		for _, areas := range []int{3, 0} {
			from := &backupDir{filepath.Join(t.TempDir(), "backup"), backup.key}
			if err := os.CopyFS(from.path, os.DirFS(backup.path)); err != nil {
				t.Fatal(err)
			}
			withWorld(t, ClusterConfig{Areas: areas, restoreFrom: from}, func(w *areaWorld) {
				w.checkAreas(8, max(areas, 1))
				var lobbies []lobby
				for i, brand := range brands {
					lobbies = append(lobbies, w.lobby(brand, w.connect(continents.Regions[i])))
				}
				w.must(w.Recovered(w.ctx, time.Minute))
				w.cutOff(true, 0, 1, 2) // without areas, this cuts nothing
				for i, l := range lobbies {
					w.must(l.checkExcluded("anna", wallets[brands[i]]))
					w.must(l.visit("restored"))
				}
			})
		}
	})
}

func TestAreas_AdoptedUnderPlay(t *testing.T) {
	tier.CI(t)
	inBubble(t, func(t *testing.T) {
		withWorld(t, ClusterConfig{}, func(w *areaWorld) {
			admin, old := w.admin(), w.lobby(operatorName, w.connect("eu-west"))
			wallet, session, err := old.seat("anna", "eu-west")
			w.must(err)
			if err := createBrand(old, "early", "eu"); !strings.Contains(fmt.Sprint(err), "has no areas") {
				t.Errorf("a brand in an area that does not exist: %v", err)
			}
			moved, steps := make(chan struct{}), make(chan int, 1)
			w.running.Go(func() { steps <- w.playUntil(moved, session) })
			for _, region := range continents.AreaRegions[0][1:] {
				w.must(w.addVoter(w.ctx, admin, region))
			}
			w.rebalance(admin, &edgereelv1.RebalanceGoal{Areas: []*edgereelv1.Area{{Name: "eu", Regions: continents.AreaRegions[0]}}})
			if close(moved); <-steps == 0 {
				t.Error("nobody played during the moves")
			}
			w.checkAreas(3, 2)
			if voters := w.members[0].Node.Group(1).Voters(); slices.Contains(voters, "us-east-1") || slices.Contains(voters, "ap-south-1") {
				t.Fatalf("the shard of eu-west has the voters %v", voters)
			}
			if err := createBrand(old, operatorName, "eu"); !strings.Contains(fmt.Sprint(err), "never moves") {
				t.Errorf("an older brand gets an area: %v", err)
			}
			w.must(old.exclude("anna"))
			w.must(old.checkExcluded("anna", wallet))
			for _, brand := range [][3]string{{"plain", "", "plain has no area"}, {"new", "eu", ""}} {
				res, err := old.SetBrand(w.ctx, &edgereelv1.SetBrandRequest{Operator: brand[0], Create: true, Jurisdiction: new("test"), Area: brand[1], Reason: "test"})
				if warned := strings.Join(res.GetWarnings(), " "); err != nil || !strings.Contains(warned, brand[2]) || brand[2] == "" && warned != "" {
					t.Errorf("creating %q warns %q: %v", brand, warned, err)
				}
			}
			_, _, err = w.lobby("plain", old.players).seat("carl", "eu-west")
			w.must(err)
			w.Kill(0, 1, 2)
			w.must(w.lobby("new", old.players).visit("ben"))
		})
	})
}

// playUntil takes a step twice a second, and returns their number. Each must succeed.
func (w *areaWorld) playUntil(done <-chan struct{}, session *client.Session) (steps int) {
	for ; wait.For(w.ctx, 500*time.Millisecond); steps++ {
		select {
		case <-done:
			return steps
		default:
		}
		if err := nextStep(w.ctx, session); err != nil && w.ctx.Err() == nil {
			w.t.Errorf("step %d: %v", steps, err)
		}
	}
	return steps
}
