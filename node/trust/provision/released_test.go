package provision

import (
	"encoding/json"
	"testing"

	"github.com/edgereel/edgereel/testkit/released"
)

// printPlan prints a plan as a release parses it.
const printPlan = `package main

import (
	"encoding/json"
	"os"

	"github.com/edgereel/edgereel/node/trust/provision"
)

func main() {
	p, err := provision.ReadPlan(os.Args[1])
	if err != nil {
		panic(err)
	}
	parsed := map[string]any{"cluster": p.Cluster, "nodes": p.Nodes, "shards": p.Shards, "slots": p.SlotsPerShard, "voters": p.Voters(1)}
	if err := json.NewEncoder(os.Stdout).Encode(parsed); err != nil {
		panic(err)
	}
}
`

// TestReleased_Plan checks that a plan with all of a release's keys keeps its meaning. The
// plan of v0.3.0 includes the keys of v0.2.0, and v0.1.0 had no plans.
func TestReleased_Plan(t *testing.T) {
	released.Since(t, released.V030, func(t *testing.T, r released.Release) {
		kept := released.Recorded(t, r, r.File("parsed.json"), func() any { return r.RunOn(t, printPlan, r.File("plan.yaml")) })
		p, err := ReadPlan(r.File("plan.yaml"))
		if err != nil {
			t.Fatal(err)
		}
		parsed, err := json.Marshal(map[string]any{"cluster": p.Cluster, "nodes": p.Nodes, "shards": p.Shards, "slots": p.SlotsPerShard, "voters": p.Voters(1)})
		if err != nil {
			t.Fatal(err)
		}
		released.Judge(t, released.Differences(kept, released.Decode(t, parsed)), nil)
	})
}
