package experiment

import (
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
)

func TestLong_AreaScenarios(t *testing.T) {
	tier.Long(t)
	for _, name := range []string{"areas-lose-regions", "areas-cut-off"} {
		t.Run(name, func(t *testing.T) {
			if c := runBuiltIn(t, name).Timeline.Cluster; len(c.Nodes) != 9 || len(c.Shards) != 9 {
				t.Errorf("the cluster was %+v, want nine nodes and shards", c)
			}
		})
	}
}
