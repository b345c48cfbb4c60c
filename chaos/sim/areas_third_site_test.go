package sim

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// thirdSite is the index of the member that has no area.
const thirdSite = 6

// awaitDespiteLosses is like await, but allows members to be down.
func (w *areaWorld) awaitDespiteLosses(what string, holds func() error) {
	w.t.Helper()
	poll.Schedule{Limit: time.Minute, Interval: 250 * time.Millisecond}.NoError(w.t, what, holds)
}

// loseEachSite stops each area and the third site in turn. The rest must still create brands, which
// needs the registry, and play.
func (w *areaWorld) loseEachSite() {
	w.t.Helper()
	for site, lost := range [][]int{{0, 1, 2}, {3, 4, 5}, {thirdSite}} {
		left := (site + 1) % 2
		area, brand := continents.Areas[left], fmt.Sprint("without-site-", site)
		office := w.lobby(brandIn(area), w.connect(continents.Regions[left], w.members[3*left].Name))
		w.Kill(0, lost...)
		w.awaitDespiteLosses("the registry stores "+brand, func() error {
			if err := createBrand(office, brand, area); client.CodeOf(err) != "shards_left" {
				return err
			}
			return nil
		})
		w.must(w.lobby(brand, office.players).visit("anna"))
		for _, member := range lost {
			w.must(w.Start(w.ctx, member))
		}
		w.must(w.Recovered(w.ctx, time.Minute))
	}
}

func TestAreas_FoundedWithAThirdSite(t *testing.T) {
	tier.CI(t)
	inBubble(t, func(t *testing.T) {
		withWorld(t, ClusterConfig{Areas: 2, thirdSite: true, Shards: 6}, func(w *areaWorld) {
			w.must(w.lobby(operatorName, w.connect("eu-west")).visit("first"))
			w.checkAreas(6, 3)
			w.loseEachSite()
		})
	})
}

func TestLong_AThirdSiteIsAddedAndRestored(t *testing.T) {
	tier.Long(t)
	inBubble(t, func(t *testing.T) {
		var backup *backupDir
		withWorld(t, ClusterConfig{Areas: 2, backedUp: true}, func(w *areaWorld) {
			admin := w.admin()
			w.must(w.lobby(operatorName, w.connect("eu-west")).visit("first"))
			w.must(w.addVoter(w.ctx, admin, continents.Regions[2]))
			w.checkAreas(6, 2)
			w.rebalance(admin, &edgereelv1.RebalanceGoal{})
			w.checkAreas(6, 3)
			w.loseEachSite()
			w.must(w.backUpNow(w.ctx, admin.Client))
			backup = w.backup
		})
		from := &backupDir{filepath.Join(t.TempDir(), "backup"), backup.key}
		if err := os.CopyFS(from.path, os.DirFS(backup.path)); err != nil {
			t.Fatal(err)
		}
		withWorld(t, ClusterConfig{Areas: 2, thirdSite: true, restoreFrom: from}, func(w *areaWorld) {
			w.checkAreas(6, 3)
			if held := w.shardsOf(thirdSite); len(held) > 0 {
				t.Errorf("the third site has the shards %v", held)
			}
			w.must(w.lobby(brandIn("us"), w.connect("us-east")).visit("restored"))
		})
	})
}

// The third site does the work of the registry's leader without a replica of any shard.
func TestLong_AThirdSiteLeadsTheRegistry(t *testing.T) {
	tier.Long(t)
	inBubble(t, func(t *testing.T) {
		withWorld(t, ClusterConfig{Areas: 2, thirdSite: true, Shards: 6, backedUp: true}, func(w *areaWorld) {
			third := w.members[thirdSite]
			for tries := 0; w.registryLeader() != thirdSite; tries++ {
				if tries == 100 {
					t.Fatal("the third site never leads")
				}
				if leader := w.registryLeader(); leader >= 0 {
					w.Kill(0, leader)
					w.awaitRegistryLeader()
					w.must(w.Start(w.ctx, leader))
					w.must(w.Recovered(w.ctx, time.Minute))
				}
				w.awaitRegistryLeader()
			}
			office := w.lobby(operatorName, w.connect("ap-south", third.Name))
			w.await("a brand is created", func() error { return createBrand(office, "late", "us") })
			w.must(w.lobby("late", office.players).visit("anna"))
			w.must(w.backUpNow(w.ctx, w.admin().Client))
		})
	})
}

// registryLeader returns the index of a member that says that it leads the registry, or -1.
func (w *areaWorld) registryLeader() int {
	for _, status := range w.Statuses() {
		if status.GetRegistry().GetLeader() == status.GetNode() {
			return slices.IndexFunc(w.members, func(m *Member) bool { return m.Name == status.GetNode() })
		}
	}
	return -1
}

func (w *areaWorld) awaitRegistryLeader() {
	w.t.Helper()
	w.awaitDespiteLosses("the registry has a leader", func() error {
		if w.registryLeader() < 0 {
			return errors.New("it has none")
		}
		return nil
	})
}
