package router

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/node/trust/provision"
)

// The capacity table ends at 36 shards. An added shard takes as many slots as a founding one.
func TestSlotMap_ANewClusterCanGrowTo36Shards(t *testing.T) {
	lines := []string{""}
	for shards := 12; shards <= provision.MaxShards; shards++ {
		lines = append(lines, fmt.Sprint("shards: ", shards))
	}
	for _, line := range lines {
		path := filepath.Join(t.TempDir(), "plan.yaml")
		text := "cluster: prod\noperators: [{id: acme, jurisdiction: MT}]\n" + line + "\nnodes:\n"
		for i, region := range []string{"eu", "us", "ap"} {
			text += fmt.Sprintf("  - {node: n%d, region: %s, address: '127.0.0.1:%d'}\n", i, region, 7000+2*i)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		plan, err := provision.ReadPlan(path)
		if err != nil {
			t.Fatal(err)
		}
		shards := make([]Shard, plan.Shards)
		for i := range shards {
			shards[i].ID = uint32(i + 1)
		}
		slots, err := NewSlotMap(shards)
		if err != nil {
			t.Fatal(err)
		}
		if most := plan.Shards + len(slots.WithSlotsPerShard(plan.SlotsPerShard).Free())/plan.SlotsPerShard; most < 36 {
			t.Errorf("%q: %d shards of %d slots can grow to only %d", line, plan.Shards, plan.SlotsPerShard, most)
		}
	}
}
