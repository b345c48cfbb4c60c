package e2e

import (
	"fmt"
	"sync/atomic"

	"github.com/edgereel/edgereel/client"
)

// daySegmentRecords is the number of operations in a sealed journal segment.
const daySegmentRecords = 4096

// dayArchivedShards is the number of shards that get enough history to archive.
const dayArchivedShards = 3

func shardDir(shard uint32) string { return fmt.Sprintf("%08x", shard) }

// awaitArchive waits until the archive holds the only copy of some shards' first segments.
func (d *day) awaitArchive() {
	for shard := uint32(1); shard <= dayArchivedShards; shard++ {
		d.growJournal(shard, daySegmentRecords+1)
	}
	for shard := uint32(1); shard <= dayArchivedShards; shard++ {
		d.awaitArchived(shard, 1, d.voters)
	}
}

// awaitArchived waits until the voters have moved the segment that starts at firstSeq
// to the archive, and returns its path there.
func (d *day) awaitArchived(shard uint32, firstSeq uint64, voters []string) string {
	d.t.Helper()
	name := fmt.Sprintf("%020d*.seg", firstSeq)
	var archived []string
	d.await("the archive", func() error {
		if archived = d.glob(d.archiveDir(), shardDir(shard), "*", name); len(archived) != 1 {
			return fmt.Errorf("shard %d has %d archived files %s", shard, len(archived), name)
		}
		for _, node := range voters {
			journal := d.path(node, "data", "journal", "??"+shardDir(shard)[2:]) // the first byte numbers the node's replicas
			if len(d.glob(journal, "archived")) == 0 || len(d.glob(journal, name)) > 0 {
				return fmt.Errorf("%s still has %v", node, d.glob(journal, "*"))
			}
		}
		return nil
	})
	return archived[0]
}

func (d *day) shardSeq(shard uint32) (seq uint64) {
	d.t.Helper()
	for _, node := range d.voters {
		for _, s := range d.awaitStatus(node).GetShards() {
			if s.GetShard() == shard {
				seq = max(seq, s.GetShardSeq())
			}
		}
	}
	return seq
}

// growJournal makes small deposits, if necessary, until the shard reaches targetSeq.
func (d *day) growJournal(shard uint32, targetSeq uint64) {
	d.t.Helper()
	var accounts []*account
	for i, seq := 0, d.shardSeq(shard); seq < targetSeq; i++ {
		if a := d.accounts[i%len(d.accounts)]; a.shard == shard {
			accounts = append(accounts, a)
			seq++
		}
	}
	if len(accounts) == 0 {
		return
	}
	var serial atomic.Int64
	d.forEach(accounts, func(op *client.Operator, a *account) error {
		return d.credit(op, a, fmt.Sprintf("cashback-%d-%d", targetSeq, serial.Add(1)), 1)
	})
}
