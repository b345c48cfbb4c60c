package regionmap_test

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"github.com/edgereel/edgereel/node/cluster/regionmap"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/mesh/membership"
	"github.com/edgereel/edgereel/web/pages"
)

func TestWatcher_MarksEdgesWhateverTheyClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		var latest pages.RegionMap
		watcher := regionmap.Watcher{
			Config: &config.Config{Node: "eu-1", Peers: []config.Peer{
				{Node: "eu-1", Browser: "https://eu.example"},
				{Node: "sa-edge", Browser: "https://sa.example"},
			}},
			Members: func() []membership.Member {
				return []membership.Member{{Node: "sa-edge", Roles: []string{"voter"}, State: membership.StateAlive}}
			},
			IsVoter: func(node string) bool { return node == "eu-1" },
			Revoked: func(string) bool { return false },
			Changed: func(m pages.RegionMap) {
				latest = m
				stop()
			},
		}
		watcher.Run(ctx)
		want := map[string]pages.Role{"eu-1": pages.Voter, "sa-edge": pages.Edge}
		for _, m := range []pages.RegionMap{watcher.Initial(), latest} {
			got := map[string]pages.Role{}
			for _, n := range m.Nodes {
				got[n.Name] = n.Role
			}
			if diff := cmp.Diff(want, got); diff != "" || m.ServedBy != pages.Voter {
				t.Errorf("the map is served by %q, and its roles differ:\n%s", m.ServedBy, diff)
			}
		}
	})
}
