package parquetsink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// voidLost moves the rows that the last of the epochs has not inherited to voidDir. It can be
// repeated, even while another instance is writing the new epoch.
func (s *Sink) voidLost(ctx context.Context, st *shardState, epochs []*edgereelv1.EpochStart) error {
	shard := st.id
	st.leftover = leftover{}
	bookmark, err := s.readBookmark(ctx, shard)
	if err == nil && forgetLost(&bookmark, epochs) {
		err = s.writeBookmark(ctx, st, bookmark)
	}
	if err != nil {
		return err
	}
	p, err := s.updateProgress(ctx, shard, func(p *progress) bool { return forgetLost(&p.Cursor, epochs) })
	if err == nil && p.Merge != nil {
		err = s.finishMerge(ctx, shard, p.Merge)
	}
	if err != nil {
		return err
	}
	// Of the files that begin with an inherited row, only the last can end with lost ones, and
	// a merged one that holds a date from both before and after a correction of the clock.
	var lost []string
	var last string
	var lastSeq int64
	for object, err := range s.store.List(ctx, eventsDir, "") {
		if err != nil {
			return err
		}
		switch first, end, ours := parseName(object.Name); {
		case !ours || uint32(first.Shard) != shard:
		case !inherited(epochs, &first) || !inherited(epochs, &end):
			lost = append(lost, object.Name)
		case first.Seq > lastSeq:
			last, lastSeq = object.Name, first.Seq
		}
	}
	// The newest file goes first, so that an interruption leaves no hole in the chain.
	slices.SortFunc(lost, func(a, b string) int { return cmp.Compare(firstSeqOf(b), firstSeqOf(a)) })
	for _, name := range lost {
		if err := s.voidFile(ctx, shard, name, epochs); err != nil {
			return err
		}
	}
	if last == "" {
		return nil
	}
	return s.voidFile(ctx, shard, last, epochs)
}

func firstSeqOf(name string) int64 {
	first, _, _ := parseName(name)
	return first.Seq
}

// forgetLost moves a cursor back to where its history parts from the epochs, and reports
// whether it had to. A later restore can deliver the void events again.
func forgetLost(cursor *string, epochs []*edgereelv1.EpochStart) bool {
	c, _ := api.ParseCursor(*cursor) // nil has nothing to forget
	kept, own := c.GetSeq(), c.GetEpochs()
	for len(own) > 1 && own[0].GetEpoch() < epochs[0].GetEpoch() {
		own = own[1:] // it has been pruned
	}
	for i, epoch := range epochs {
		if i < len(own) && api.SameEpoch(epoch, own[i]) {
			continue
		}
		if kept = min(kept, epoch.GetFirstSeq()-1); i < len(own) {
			kept = min(kept, own[i].GetFirstSeq()-1)
		}
		break
	}
	if kept == c.GetSeq() {
		return false
	}
	*cursor = api.FormatCursor(analytics.BackTo(c, kept))
	return true
}

// inherited reports whether a row is in the history before the last of the epochs. They lack those
// that have been pruned, whose lost rows were voided long ago.
func inherited(epochs []*edgereelv1.EpochStart, r *row) bool {
	if uint32(r.Epoch) < epochs[0].GetEpoch() {
		return true
	}
	n := len(api.EpochsUpTo(epochs, uint64(r.Seq)))
	return n > 0 && n < len(epochs) && epochs[n-1].GetEpoch() == uint32(r.Epoch)
}

func (s *Sink) voidFile(ctx context.Context, shard uint32, name string, epochs []*edgereelv1.EpochStart) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	file, cursor, err := s.readFile(ctx, name)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil // another instance was faster
	}
	isNewest := func(e *edgereelv1.EpochStart) bool { return api.SameEpoch(e, epochs[len(epochs)-1]) }
	if err != nil || slices.ContainsFunc(cursor.GetEpochs(), isNewest) {
		return err
	}
	var kept, lost *draft
	if err := eachRow(file, func(r row) (err error) {
		if inherited(epochs, &r) {
			kept, err = extend(kept, r)
		} else {
			lost, err = extend(lost, r)
		}
		return err
	}); err != nil {
		return fmt.Errorf("read %s: %w", name, err)
	}
	if lost == nil {
		return nil
	}
	if err := s.reopen(ctx, shard, dateOf(lost.first.TimeMS)); err != nil {
		return err
	}
	if err := s.put(ctx, voidDir+lost.name(), lost, cursor.GetEpochs()); err != nil {
		return err
	}
	if kept == nil {
		return s.store.Delete(ctx, name)
	}
	return s.put(ctx, name, kept, cursor.GetEpochs())
}

func (s *Sink) put(ctx context.Context, name string, d *draft, epochs []*edgereelv1.EpochStart) error {
	if _, err := d.finish(epochs); err != nil {
		return err
	}
	return s.store.Put(ctx, name, &d.data)
}
