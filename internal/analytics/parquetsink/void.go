package parquetsink

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/parquet-go/parquet-go"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/util/objectstore"
)

// voidLost moves the rows that the last of the epochs has not inherited to voidDir. It can be
// repeated, even while another instance is writing the new epoch.
func (s *Sink) voidLost(ctx context.Context, shard uint32, epochs []*edgereelv1.EpochStart) error {
	// Of the files that begin with an inherited row, only the last can end with lost ones.
	var last string
	var lastSeq int64
	for object, err := range s.store.List(ctx, eventsDir, "") {
		if err != nil {
			return err
		}
		var first row
		_, err = fmt.Sscanf(path.Base(object.Name), "%d-%d-%d-", &first.Shard, &first.Epoch, &first.Seq)
		switch {
		case err != nil || uint32(first.Shard) != shard:
		case !inherited(epochs, &first):
			if err := s.voidFile(ctx, object.Name, epochs); err != nil {
				return err
			}
		case first.Seq > lastSeq:
			last, lastSeq = object.Name, first.Seq
		}
	}
	if last == "" {
		return nil
	}
	return s.voidFile(ctx, last, epochs)
}

// inherited reports whether a row is in the history before the last of the epochs.
func inherited(epochs []*edgereelv1.EpochStart, r *row) bool {
	n := len(api.EpochsUpTo(epochs, uint64(r.Seq)))
	return n > 0 && n < len(epochs) && epochs[n-1].GetEpoch() == uint32(r.Epoch)
}

func (s *Sink) voidFile(ctx context.Context, name string, epochs []*edgereelv1.EpochStart) error {
	data, cursor, err := s.readFile(ctx, name)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil // another instance was faster
	}
	isNewest := func(e *edgereelv1.EpochStart) bool { return api.SameEpoch(e, epochs[len(epochs)-1]) }
	if err != nil || slices.ContainsFunc(cursor.GetEpochs(), isNewest) {
		return err
	}
	rows, err := parquet.Read[row](bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return fmt.Errorf("read %s: %w", name, err)
	}
	kept := slices.IndexFunc(rows, func(r row) bool { return !inherited(epochs, &r) })
	if kept < 0 {
		return nil
	}
	if err := s.putRows(ctx, voidDir, rows[kept:], cursor.GetEpochs()); err != nil {
		return err
	}
	if kept == 0 {
		return s.store.Delete(ctx, name)
	}
	return s.putRows(ctx, eventsDir, rows[:kept], cursor.GetEpochs())
}

func (s *Sink) putRows(ctx context.Context, dir string, rows []row, epochs []*edgereelv1.EpochStart) error {
	d := newDraft(rows[0])
	if err := d.add(rows); err != nil {
		return err
	}
	if _, err := d.finish(epochs); err != nil {
		return err
	}
	return s.store.Put(ctx, dir+d.name(), &d.data)
}
