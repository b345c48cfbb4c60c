package shipper

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// layout returns a placement with the given voters of the registry and of each shard.
func layout(groups ...string) *placement.Placement {
	p := &placement.Placement{Registry: placement.Shard{Voters: strings.Split(groups[0], "")}}
	for i, voters := range groups[1:] {
		p.Shards = append(p.Shards, placement.Shard{ID: uint32(i + 1), Voters: strings.Split(voters, "")})
	}
	for _, node := range strings.Join(groups, "") {
		p.AddHost(string(node), "region")
	}
	return p
}

func TestCheckPlacement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, time.Hour)
		whole, spread, replaced := layout("abc", "abc", "abc"), layout("abc", "abc", "dbc"), layout("dbc", "dbc", "dbc")
		want := func(allowed bool, before, after *placement.Placement) {
			t.Helper()
			for _, node := range []string{"a", "d"} {
				if err := c.voters[node].service.CheckPlacement(t.Context(), before, after); (err == nil) != allowed {
					t.Errorf("%s: got %v, want allowed: %t", node, err, allowed)
				}
			}
		}
		c.start("d", objectstore.Dir{Root: t.TempDir()})
		want(false, whole, spread)
		want(true, whole, replaced)
		want(true, spread, layout("abc", "dbc", "dbc"))
		c.start("d", c.dir)
		want(true, whole, spread)
	})
}

func TestSplitBackupIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, time.Hour, func(c *cluster) { c.placed = append(c.placed, []string{"d", "b", "c"}) })
		c.start("d", objectstore.Dir{Root: t.TempDir()})
		c.play(80)
		if st := c.status("d"); !strings.Contains(st.GetLastError(), "cannot hold a complete backup") || st.GetRestorePointMs() != 0 {
			t.Errorf("status %v", st)
		}
	})
}
