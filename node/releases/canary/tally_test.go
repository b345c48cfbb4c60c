package canary

import (
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func TestNewest(t *testing.T) {
	newest := Newest{}
	for _, shards := range [][]*edgereelv1.ShardTallies{
		{{Shard: 1, ShardSeq: 7, Game: "lines"}, {Shard: 2, Game: "lines"}},
		{{Shard: 1, ShardSeq: 9, Game: "lines"}, {Shard: 3, ShardSeq: 1, Game: "dice"}},
		{{Shard: 1, ShardSeq: 8, Game: "lines"}}, // a leader of the past
	} {
		newest.Take(&edgereelv1.TalliesReply{Shards: shards}, "lines")
	}
	if len(newest) != 2 || newest[1].GetShardSeq() != 9 || newest[2] == nil {
		t.Errorf("kept %v", newest)
	}
}
