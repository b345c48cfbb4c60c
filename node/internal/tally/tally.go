// Package tally sorts out what several nodes say of the same shard.
package tally

import edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"

// Newest has, by shard, the answer with the greatest sequence. A leader of the past may
// answer too, and counts only grow.
type Newest map[uint32]*edgereelv1.ShardTallies

// Take keeps what a node says of a game, unless a newer answer is known.
func (n Newest) Take(reply *edgereelv1.TalliesReply, game string) {
	for _, t := range reply.GetShards() {
		if t.GetGame() == game && t.GetShardSeq() >= n[t.GetShard()].GetShardSeq() {
			n[t.GetShard()] = t
		}
	}
}
