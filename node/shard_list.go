package node

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage"
)

// shardListMark is the mark with the ids of all shards of the cluster.
const shardListMark = "shards"

// keepShardList refuses other shards than those that the data folder first started
// with. The slot map follows from their ids: with another list the node would look for
// wallets in the wrong shard, and open their players empty ones (PROTOCOL 1).
func keepShardList(store *storage.Store, shards []config.Shard) error {
	configured := shardList(shards)
	kept, ok := store.Mark(shardListMark)
	if !ok {
		if err := store.SetMark(shardListMark, []byte(configured)); err != nil {
			return fmt.Errorf("remember the cluster's shards: %w", err)
		}
		return nil
	}
	if string(kept) != configured {
		return fmt.Errorf("shards has the ids %s, but the data folder belongs to a cluster with %s: put that list back, because wallets cannot move between shards. "+
			"If this node alone began with a wrong list, let it join again with an empty folder: edgereel cluster invite --help", configured, kept)
	}
	return nil
}

// shardList writes the ids in rising order, with commas between them.
func shardList(shards []config.Shard) string {
	ids := make([]uint32, len(shards))
	for i, s := range shards {
		ids[i] = s.ID
	}
	slices.Sort(ids)
	words := make([]string, len(ids))
	for i, id := range ids {
		words[i] = strconv.FormatUint(uint64(id), 10)
	}
	return strings.Join(words, ",")
}
