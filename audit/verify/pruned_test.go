package verify

import (
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// prune makes all replicas give up their records through seq.
func (w *world) prune(seq uint64) {
	gone := journal.Range{First: 1, Last: seq}
	w.makeUnreadable(gone, &journal.MissingError{Shard: 1, Range: gone, Pruned: true})
	for _, c := range w.copies {
		c.boundary = journal.Boundary{Seq: seq, Hash: c.records[seq].Prev, BeginsMS: 1}
	}
}

func TestLedger_StartsBehindPrunedHistory(t *testing.T) {
	w := interleaved(t)
	for seq := uint64(1); seq < w.head(); seq++ {
		w.prune(seq)
		r := w.run(Config{})
		if c := r.Coverage[0]; !r.OK || c.PrunedSeq != seq || c.FromSeq != seq+1 || c.ToSeq != w.head() {
			t.Fatalf("pruned through %d: %+v", seq, r)
		}
	}
	if r := w.run(Config{Ranges: part(1, 3)}); r.OK || r.Found[0].Check != check.Untold {
		t.Errorf("a range that is pruned: %+v", r)
	}
	w.copies["us"].boundary.Hash[0] ^= 1
	if r := w.run(Config{}); r.OK || r.Found[0].Check != check.Chain {
		t.Errorf("a journal that does not continue its boundary: %+v", r)
	}
}

// The boundary passes the openings of sessions that the checkpoint remembers, and then the checkpoint.
func TestCheckpoint_ContinuesAfterPruning(t *testing.T) {
	w, path := interleaved(t), filepath.Join(t.TempDir(), "checkpoint")
	w.run(Config{Checkpoint: path})
	for _, beyond := range []uint64{0, 1} {
		saved := w.head()
		w.play(nil)
		w.play(nil)
		w.prune(saved + beyond)
		r := w.run(Config{Checkpoint: path})
		if c := r.Coverage[0]; !r.OK || !r.CheckpointSaved || c.StepsNotReplayed == 0 || (c.CheckpointSeq == saved) != (beyond == 0) {
			t.Fatalf("pruned %d records beyond the checkpoint: %+v", beyond, r)
		}
	}
	w.closeSession()
	w.openSession()
	w.play(func(p *wallet.Play) { p.WinMinor++ })
	if r := w.run(Config{Checkpoint: path}); r.ReplayMismatch != 1 {
		t.Errorf("a false win behind the boundary: %v", r.Found)
	}
}
