package doctor

import (
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// history reports journal segments that are lost, or that a node has yet to fetch.
func (c *cluster) history() {
	reported := map[string]bool{}
	for _, n := range c.nodes {
		for _, s := range n.Status.GetShards() {
			for _, r := range s.GetLost() {
				command := fmt.Sprintf("edgereel ledger write-off --shard %d --from %d --to %d --reason TEXT", s.GetShard(), r.GetFromSeq(), r.GetToSeq())
				if !reported[command] {
					reported[command] = true
					c.fail(fmt.Sprintf("history of shard %d", s.GetShard()),
						fmt.Sprintf("no voter has an intact copy of sequences %d to %d; balances and play are not affected", r.GetFromSeq(), r.GetToSeq()),
						"copy the segment files from a backup or an old disk into any voter's journal directory; if there is no copy, run `"+command+"`")
				}
			}
			if missing, lost := countSequences(s.GetMissing()), countSequences(s.GetLost()); missing > lost {
				c.warn(fmt.Sprintf("history of shard %d on %s", s.GetShard(), n.Name), fmt.Sprintf("it has yet to fetch %d old operations", missing-lost),
					"if the number does not fall, check the node's free disk space, its archive, the backup in restored_from, and its log")
			}
		}
	}
}

func countSequences(ranges []*edgereelv1.SequenceRange) (n uint64) {
	for _, r := range ranges {
		n += r.GetToSeq() - r.GetFromSeq() + 1
	}
	return n
}
