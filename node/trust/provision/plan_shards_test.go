package provision

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/node/config"
)

var threeRegions = []string{"eu", "us", "ap"}

// readPlanOf reads a plan whose nodes are dealt to three regions.
func readPlanOf(t *testing.T, nodes int, extra string) (Plan, error) {
	t.Helper()
	text := "cluster: prod\noperators: [{id: acme, jurisdiction: MT}]\n" + extra + "\nnodes:\n"
	for i := range nodes {
		text += fmt.Sprintf("  - {node: n%d, region: %s, address: '127.0.0.1:%d'}\n", i, threeRegions[i%3], 7000+2*i)
	}
	path := filepath.Join(t.TempDir(), "plan.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return ReadPlan(path)
}

func TestReadPlan_Shards(t *testing.T) {
	for line, want := range map[string]struct{ shards, slots int }{"": {12, 7}, "shards: 3": {3, 42}, "shards: 48": {48, 2}} {
		plan, err := readPlanOf(t, 3, line)
		if err != nil {
			t.Fatal(err)
		}
		founder := plan.config(plan.Nodes[0])
		joiner, err := Joining(founder, nil, config.Peer{Node: "new", Region: "sa", Mesh: "127.0.0.1:8000", Public: "127.0.0.1:8000"}, false)
		if err != nil {
			t.Fatal(err)
		}
		for _, cfg := range []config.Config{founder, joiner} {
			if len(cfg.Shards) != want.shards || cfg.SlotsPerShard != want.slots {
				t.Errorf("%q: %s has %d shards of %d slots, want %v", line, cfg.Node, len(cfg.Shards), cfg.SlotsPerShard, want)
			}
			for i, s := range cfg.Shards {
				if int(s.ID) != i+1 || s.Home != threeRegions[i%3] {
					t.Errorf("%q: shard %d has the home %s", line, s.ID, s.Home)
				}
			}
		}
	}
	for _, line := range []string{"shards: -1", "shards: 0", "shards: 2", "shards: 49"} {
		if _, err := readPlanOf(t, 3, line); err == nil || !strings.Contains(err.Error(), "use 3 (one for each voting region) to 48") {
			t.Errorf("%q: %v", line, err)
		}
	}
}

func TestReadPlan_Approvals(t *testing.T) {
	for line, want := range map[string]string{"": "by-token", "approvals: by-name": "by-name"} {
		if plan, err := readPlanOf(t, 3, line); err != nil || plan.config(plan.Nodes[2]).Approvals != want {
			t.Errorf("%q: want %s, got %+v, %v", line, want, plan.Nodes, err)
		}
	}
	// A restore must not switch its cluster.
	plan, _, err := ParseStoredPlan([]byte(planWithAreas("ea eb ec ua ub uc")), "next")
	if err != nil || plan.config(plan.Nodes[0]).Approvals != "" {
		t.Errorf("a stored plan without approvals has %+v, %v", plan.Nodes, err)
	}
}

// A dev cluster derives its slots from its number of shards on every start.
func TestSlotsPerShard_IsUnchangedForExistingClusters(t *testing.T) {
	if got := SlotsPerShard(12); got != 10 {
		t.Errorf("12 shards get %d slots each, but existing data directories have 10", got)
	}
}
