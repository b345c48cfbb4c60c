package scenario

import (
	"testing"

	"github.com/edgereel/edgereel/node/trust/provision"
)

// The files state the count as a number, so that a saved run keeps its meaning if the
// default of "cluster init" changes.
func TestReady_RegionScenariosUseTheDefaultShards(t *testing.T) {
	for _, name := range []string{"continents", "grey-region", "kill-one-region", "silent-region", "silent-region-many-clients", "slow-region", "region-loss-during-upgrade"} {
		s, _, err := Ready(name)
		if err != nil {
			t.Fatal(err)
		}
		if want := provision.DefaultShards(len(s.Target.Regions)); s.Target.Shards != want || s.Load.Players < want {
			t.Errorf("%s has %d shards and %d players; want %d shards with a player each", name, s.Target.Shards, s.Load.Players, want)
		}
	}
}
