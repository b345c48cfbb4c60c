package canary

// This file deduplicates the game statistics that several nodes report for the
// same shard.

import edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"

// Newest maps each shard to its most recent game statistics, as judged by the shard's
// sequence number. Older statistics, such as those from a former leader, can be
// discarded because the counts are cumulative.
type Newest map[uint32]*edgereelv1.ShardTallies

// Take records the reply's tallies for game, except where newer ones are already
// known.
func (n Newest) Take(reply *edgereelv1.TalliesReply, game string) {
	for _, t := range reply.GetShards() {
		if t.GetGame() == game && t.GetShardSeq() >= n[t.GetShard()].GetShardSeq() {
			n[t.GetShard()] = t
		}
	}
}
