package shardsim_test

import (
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/chaos/sim/shardsim"
)

// TestBroken plants faults of the product one by one. A checker that cannot
// fail proves nothing: each must be found, with this seed, by what it is for.
func TestBroken(t *testing.T) {
	kills := []shardsim.Fault{
		{Kind: shardsim.Kill, Shard: 1, Pause: 20 * time.Second, Hold: 3 * time.Second},
		{Kind: shardsim.Lossy, Shard: 1, Pause: 5 * time.Second, Hold: 20 * time.Second},
		{Kind: shardsim.Partition, Shard: 1, Pause: 5 * time.Second, Hold: 3 * time.Second},
		{Kind: shardsim.Freeze, Shard: 1, Pause: 5 * time.Second, Hold: 5 * time.Second},
	}
	blackout := []shardsim.Fault{
		{Kind: shardsim.Blackout, Shard: 1, Pause: 10 * time.Second, Hold: 6 * time.Second, Persisted: true, KeepUnsynced: 4000},
		{Kind: shardsim.Blackout, Shard: 1, Pause: 10 * time.Second, Hold: 6 * time.Second, Persisted: true, KeepUnsynced: 3000},
		{Kind: shardsim.Blackout, Shard: 1, Pause: 10 * time.Second, Hold: 6 * time.Second, Persisted: true, KeepUnsynced: 2000},
	}
	tests := map[string]struct {
		plant  shardsim.Break
		faults []shardsim.Fault
		want   []string
	}{
		"forgets keys":       {shardsim.Break{Forgets: true}, kills, []string{"duplicated"}},
		"rolls again":        {shardsim.Break{Rolls: true}, kills, []string{"re-rolled"}},
		"loses its tail":     {shardsim.Break{LosesTail: true}, blackout, []string{"missing", "mismatched", "stopped by itself"}},
		"acknowledges early": {shardsim.Break{EarlyAck: true}, blackout, []string{"missing", "mismatched", "stopped by itself"}},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			result := bubble(t, shardsim.Config{Seed: 1, Faults: test.faults, Cluster: shardsim.ClusterConfig{Break: test.plant}})
			found := strings.Join(result.Violations, "\n")
			for _, want := range test.want {
				if strings.Contains(found, want) {
					return
				}
			}
			t.Errorf("none of %q in %d violations", test.want, len(result.Violations))
		})
	}
}
