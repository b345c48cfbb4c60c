package experiment

import (
	"slices"
	"strconv"
	"testing"

	"github.com/edgereel/edgereel/chaos/load"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/testkit/tier"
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

func TestSplitByArea_PlayersUseTheVotersOfTheirShard(t *testing.T) {
	s, _, err := scenario.Ready("areas-cut-off")
	if err != nil {
		t.Fatal(err)
	}
	var all load.Config
	for _, m := range s.Target.Members() {
		all.Client.Nodes = append(all.Client.Nodes, client.Node{Name: m.Node, Region: m.Region})
	}
	shards := map[string]uint32{}
	for i := range uint32(18) {
		id := strconv.Itoa(int(i))
		all.Seats, shards[id] = append(all.Seats, load.Seat{Wallet: id}), i+1
	}
	shardOf := func(seat load.Seat) uint32 { return shards[seat.Wallet] }
	seated := 0
	for _, part := range splitByArea(s, all, shardOf) {
		var nodes []string
		for _, n := range part.Client.Nodes {
			nodes = append(nodes, n.Name)
		}
		for _, seat := range part.Seats {
			if seated++; !slices.Equal(nodes, s.Target.ShardVoters(int(shardOf(seat)))) {
				t.Errorf("a player of shard %d uses %q", shardOf(seat), nodes)
			}
		}
	}
	if seated != len(all.Seats) {
		t.Errorf("%d of %d players play", seated, len(all.Seats))
	}
	s.Load.Region = "eu-west"
	if parts := splitByArea(s, all, shardOf); len(parts) != 1 || len(parts[0].Client.Nodes) != 9 {
		t.Errorf("players with a region of their own got %+v, want one client with all nodes", parts)
	}
}
