package catalog

import (
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/shards/placement"
)

// A game's first version comes to one shard after the other. `promote --wait` returned with
// the first, because the others were not listed.
func TestReleasesIn_FirstVersion(t *testing.T) {
	shards := []placement.Shard{{ID: 1}, {ID: 2}, {ID: 3}}
	// b leads shard 2 by now, but did not when it answered.
	replies := []*edgereelv1.TalliesReply{{Node: "a", LedShards: []uint32{1}}, {Node: "c", LedShards: []uint32{3}}, {Node: "b"}}
	if list, _ := releasesIn(replies, "lines", shards); len(list) != 0 {
		t.Errorf("no shard has the game: %v", list)
	}
	replies[1].Shards = []*edgereelv1.ShardTallies{{Shard: 3, Game: "lines", Release: &edgereelv1.ShardRelease{Shard: 3, LiveVersion: "0.1.0", Enabled: true}}}
	list, silent := releasesIn(replies, "lines", shards)
	if len(silent) != 1 || silent[0] != 2 {
		t.Errorf("silent are %v", silent)
	}
	if len(list) != 2 || list[0].GetShard() != 1 || list[0].GetEnabled() || list[1].GetLiveVersion() != "0.1.0" {
		t.Errorf("one shard has the game: %v", list)
	}
}
