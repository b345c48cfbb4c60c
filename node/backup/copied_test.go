package backup

import (
	"testing"

	"github.com/hashicorp/raft"
)

// The fixture's objects end at entry 40. Each batch has the five entries up to its number.
func TestCopiedChain(t *testing.T) {
	for name, c := range map[string]struct {
		batches []uint64
		change  func(*fixture, *Head)
		end     uint64
		short   bool
		defect  Defect
	}{
		"complete":                {batches: []uint64{45, 50, 55, 60}, end: 60},
		"no batch":                {end: 40, short: true},
		"the last batches absent": {batches: []uint64{45, 50}, end: 50, short: true},
		"a batch in the middle":   {batches: []uint64{45, 55}, end: 45, defect: ErrMissingEntries},
		"an object in the middle": {batches: []uint64{45}, end: 30, defect: ErrMissingEntries, change: func(f *fixture, _ *Head) { f.remove(f.entries[2].Name) }},
		"an object after a hole": {batches: []uint64{45, 55}, end: 55, defect: ErrMissingEntries, change: func(f *fixture, _ *Head) {
			f.putEntries(46, 50)
			f.putEntries(58, 60)
		}},
		"the head has forgotten the batches": {batches: []uint64{45, 50}, end: 50, short: true, change: func(_ *fixture, h *Head) { h.Batched = Batched{} }},
		"a hole in forgotten batches":        {batches: []uint64{50}, end: 40, defect: ErrMissingEntries, change: func(_ *fixture, h *Head) { h.Batched = Batched{} }},
		"batches replace an absent object": {batches: []uint64{45, 50, 55, 60}, end: 60, change: func(_ *fixture, h *Head) {
			h.Batched = Batched{First: 56, OldestMS: 60}
		}},
		"the newest snapshot absent": {batches: []uint64{45, 50, 55, 60}, end: 60, change: func(f *fixture, h *Head) {
			h.Snapshot = new(f.putSnapshot(55))
			f.remove(h.Snapshot.Name)
		}},
		"every snapshot absent": {defect: ErrMissingManifest, change: func(f *fixture, _ *Head) { f.remove(f.snapshot.Name) }},
		"a corrupt last batch": {batches: []uint64{45}, end: 45, defect: ErrCorruptManifest, change: func(f *fixture, _ *Head) {
			f.replace(f.batchDirectory()+"0000000000050-a.json", []byte("{"))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.cfg.Node = "a"
			for _, last := range c.batches {
				part, err := f.NewPart(Manifest{First: last - 4, Position: positionAt(last)}, func(index uint64, l *raft.Log) error {
					*l = raft.Log{Index: index}
					return nil
				})
				must(t, err)
				must(t, f.PutBatch(t.Context(), int64(last), []Part{part}))
			}
			head := Head{Serial: 1, Position: positionAt(60), Snapshot: &f.snapshot, Batched: Batched{First: 41, OldestMS: 45}}
			if c.change != nil {
				c.change(f, &head)
			}
			must(t, f.PutHeads(t.Context(), Heads{0: head}))
			chain, short, err := f.CopiedChain(t.Context(), 0, Latest)
			if chain.End != positionAt(c.end) || short != c.short || DefectOf(err) != c.defect || (err == nil) != (c.defect == "") {
				t.Errorf("the chain ends at %+v; short: %t, error: %v", chain.End, short, err)
			}
		})
	}
}

func TestCopiedChain_AnIdleGroupKeepsItsRestorePoint(t *testing.T) {
	f := newFixture(t)
	f.cfg.Node = "a"
	for first, wantMS := range map[uint64]int64{41: 55, 42: 40} {
		must(t, f.PutHeads(t.Context(), Heads{0: {Serial: 1, Position: positionAt(60), Snapshot: &f.snapshot, Batched: Batched{First: first, PointMS: 55}}}))
		if c, _, err := f.CopiedChain(t.Context(), 0, Latest); err != nil || c.End.RestorePointMS != wantMS {
			t.Errorf("with batches from entry %d, the chain ends at %+v, %v", first, c.End, err)
		}
	}
}
