// Package tally deduplicates the game statistics that several nodes report for the
// same shard.
package tally

import edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"

// Newest holds, for each shard, the tallies with the highest sequence number. A former
// leader may also respond, but counts only grow, so the newest tallies include the
// older ones.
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
