package backup

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"math"

	"github.com/edgereel/edgereel/storage/journal"
)

const (
	// kindPruned is the directory of a shard's boundaries, which are documents without an object.
	kindPruned Kind = "pruned"
	// rootsPerObject limits an object of roots to about 800 kB.
	rootsPerObject = 8192
)

type prunedDocument struct {
	Seq      uint64 `json:"seq"`
	Hash     string `json:"hash"`
	BeginsMS int64  `json:"begins_ms"`
}

// Boundary returns the point up to which a shard's segments have been deleted from the series.
func (s Series) Boundary(ctx context.Context, shard uint32) (b journal.Boundary, _ error) {
	var newest string
	for name, err := range s.names(ctx, kindPruned, shard, 0) {
		if newest = name; err != nil {
			return b, err
		}
	}
	if newest == "" {
		return b, nil
	}
	var doc prunedDocument
	if err := getSigned(ctx, s.Store, s.Signer(), newest, &doc); err != nil {
		return b, err
	}
	hash, _ := hex.DecodeString(doc.Hash) // the journal rejects a wrong hash
	b.Seq, b.BeginsMS = doc.Seq, doc.BeginsMS
	copy(b.Hash[:], hash)
	return b, nil
}

// ownSeries returns this series and those of the cluster's other recipients.
func (w *Writer) ownSeries(ctx context.Context) ([]Series, error) {
	all, err := ListSeries(ctx, w.Store, w.Cluster)
	own := []Series{w.Series}
	for _, s := range all {
		if s.ID != w.ID && s.Signer() == w.Signer() {
			own = append(own, s)
		}
	}
	return own, err
}

// OldestSnapshotSeq returns the ledger position of a shard's oldest snapshot in any of the cluster's
// series, or 0 if there is none. A restore may start there, so no later record may be pruned.
func (w *Writer) OldestSnapshotSeq(ctx context.Context, shard uint32) (uint64, error) {
	all, err := w.ownSeries(ctx)
	if err != nil {
		return 0, err
	}
	oldest := uint64(math.MaxUint64)
	for _, s := range all {
		for m, err := range s.Manifests(ctx, KindSnapshot, shard) {
			if DefectOf(err) != "" {
				continue // no restore starts there
			}
			if err != nil {
				return 0, err
			}
			oldest = min(oldest, m.Seq)
			break
		}
	}
	if oldest == math.MaxUint64 {
		return 0, nil
	}
	return oldest, nil
}

// Roots returns a shard's Merkle roots for whole segments, as the roots file stores them.
type Roots func(firstSeq, lastSeq uint64) ([]byte, error)

// EnsureRoots uploads those of a shard's roots up to lastSeq that the series lacks.
func (w *Writer) EnsureRoots(ctx context.Context, shard uint32, lastSeq, segmentRecords uint64, roots Roots) error {
	absent := journal.Ranges{}.With(journal.Range{First: 1, Last: lastSeq})
	for l, err := range w.Inventory(ctx, KindRoots, shard, 0) {
		if err == nil && !l.Whole { // a verification would report it even after its roots are stored again
			err = w.Store.Delete(ctx, l.Name)
		}
		if err != nil {
			return err
		}
		if l.Whole {
			absent = absent.Without(journal.Range{First: l.Numbers()[0], Last: l.Numbers()[1]})
		}
	}
	for _, r := range absent {
		for first := r.First; first <= r.Last; first += rootsPerObject * segmentRecords {
			m := Manifest{Kind: KindRoots, Group: shard, First: first, Position: Position{Seq: min(r.Last, first+rootsPerObject*segmentRecords-1)}}
			content, err := roots(m.First, m.Seq)
			if err == nil {
				_, err = w.Put(ctx, m, func(out io.Writer) error {
					_, err := out.Write(content)
					return err
				})
			}
			if err != nil {
				return fmt.Errorf("upload the Merkle roots of sequences %d to %d: %w", m.First, m.Seq, err)
			}
		}
	}
	return nil
}

// PruneSegments deletes a shard's segments up to a boundary from all of the cluster's series. The
// boundary is stored first, so an interrupted call leaves a valid backup. The caller must have
// called EnsureRoots.
func (w *Writer) PruneSegments(ctx context.Context, shard uint32, b journal.Boundary) error {
	all, err := w.ownSeries(ctx)
	if err != nil {
		return err
	}
	for _, s := range all {
		stored, err := s.Boundary(ctx, shard)
		if DefectOf(err) != "" || err == nil && stored.Seq < b.Seq {
			name := fmt.Sprintf("%s%020d%s", s.directory(kindPruned, shard), b.Seq, manifestSuffix)
			err = putSigned(ctx, s.Store, w.cfg.SigningKey, name, prunedDocument{b.Seq, hex.EncodeToString(b.Hash[:]), b.BeginsMS})
		}
		if err != nil {
			return err
		}
	}
	for _, s := range all {
		err = cmp.Or(err, s.deleteSegments(ctx, shard, b.Seq))
	}
	return err
}

// deleteSegments deletes each manifest before its objects, because one without its object is a defect.
func (s Series) deleteSegments(ctx context.Context, shard uint32, lastSeq uint64) error {
	dir, deleted := s.directory(KindSegment, shard), ""
	for o, err := range s.Store.List(ctx, dir, "") {
		first := numbersIn(o.Name)[0]
		if err != nil || first > lastSeq {
			return err
		}
		if manifest := s.NameOf(Manifest{Kind: KindSegment, Group: shard, First: first}); manifest != deleted {
			deleted, err = manifest, s.Store.Delete(ctx, manifest)
		}
		if err == nil && o.Name != deleted {
			err = s.Store.Delete(ctx, o.Name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
