package doctor

import (
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// history reports journal segments that are lost, that a node has yet to fetch, or whose
// archive or pruning is failing.
func (c *cluster) history() {
	reported := map[string]bool{}
	for _, n := range c.nodes {
		if failing, _ := n.Metrics.gauge("edgereel_archive_failing"); failing > 0 {
			c.fail("archive of "+n.Name, "the node cannot reach it or write to it, so old records may be unreadable and the journals keep growing",
				"check that storage.archive in node.yaml is mounted or reachable, and its credentials; the node's log has the error")
		}
		if failing, _ := n.Metrics.gauge("edgereel_key_files_failing"); failing > 0 {
			c.fail("idempotency keys on "+n.Name, "the node lacks some of their files or cannot index them, so the shards that it leads may refuse new payments",
				"check the node's free disk space; its log names the file, which it fetches from any voter that has it")
		}
		if failing, _ := n.Metrics.gauge("edgereel_pruning_failing"); failing > 0 {
			c.warn("retention on "+n.Name, "history past the term has not been deleted, although no legal hold keeps it",
				"run `edgereel ledger retention show` to see what holds it back")
		}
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

// proofs reports the shards whose Merkle tree a node cannot extend.
func (c *cluster) proofs() {
	for _, n := range c.nodes {
		for _, shard := range n.Metrics.raised("edgereel_merkle_tree_failing", "shard") {
			c.warn(fmt.Sprintf("proofs of shard %s on %s", shard, n.Name), "the node cannot extend its Merkle tree, so it signs no checkpoints or proofs; play is not affected",
				"restore or write off lost history, and make the archive and every voter reachable; the node retries every minute, and its log has the error")
		}
	}
}

func countSequences(ranges []*edgereelv1.SequenceRange) (n uint64) {
	for _, r := range ranges {
		n += r.GetToSeq() - r.GetFromSeq() + 1
	}
	return n
}
