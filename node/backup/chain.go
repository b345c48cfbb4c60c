package backup

import (
	"context"
	"errors"
	"math"
	"time"
)

// Latest selects the newest state where a time is expected.
const Latest int64 = math.MaxInt64

// Chain is a snapshot and the entries that follow it without a gap.
type Chain struct {
	Snapshot Manifest
	// Entries is ordered by Index. An element may overlap with its predecessor or with
	// the snapshot, so a replay must skip the indexes that it has applied already.
	Entries []Manifest
	// End is the state after all entries, with the chain's restore point.
	End Position
}

// Chain returns what is needed to restore a group to a time, or to Latest. The last
// element of Entries may extend beyond that time. If the backup ends earlier, so does
// the chain; see End.RestorePointMS.
//
// With a defect, Chain also returns the usable part, if Snapshot.Name is not empty.
func (s Series) Chain(ctx context.Context, group uint32, atMS int64) (Chain, error) {
	// Read the head first. A running cluster writes it after the objects that it covers.
	head, headErr := s.Head(ctx, group)
	newest := ""
	for name, err := range s.names(ctx, KindSnapshot, group, 0) {
		if err != nil {
			return Chain{}, err
		}
		if toMS := numbersIn(name)[1]; int64(toMS) <= atMS {
			newest = name
		}
	}
	if m := head.Snapshot; m != nil && m.ToMS <= atMS && m.Name > newest {
		headErr = ErrMissingManifest.errorf("%s does not exist", m.Name)
		if newest == "" {
			return Chain{}, headErr
		}
	}
	if newest == "" && atMS == Latest {
		return Chain{}, ErrNoBackup.errorf("%s has no snapshot yet", s.groupPrefix(group))
	}
	if newest == "" {
		return Chain{}, ErrNoBackup.errorf("%s has no snapshot from before %s: choose a later time", s.groupPrefix(group), timeText(atMS))
	}
	snapshot, err := s.Manifest(ctx, newest)
	if err != nil {
		return Chain{}, err
	}
	c, err := s.ChainFrom(ctx, snapshot, head, atMS)
	if err == nil {
		err = headErr
	}
	return c, err
}

// EndsMS returns how far each group reaches, or 0 for one without a snapshot. Where a head does
// not say, it follows the chain, so that a damaged series is not mistaken for an old one.
func (s Series) EndsMS(ctx context.Context, groups []uint32) ([]int64, error) {
	endsMS, headOf := make([]int64, len(groups)), s.headReader(ctx)
	for i, group := range groups {
		head, err := headOf(group)
		if endsMS[i] = head.RestorableMS(); endsMS[i] == 0 && (err == nil || IsDamage(err)) {
			var c Chain
			c, err = s.Chain(ctx, group, Latest)
			endsMS[i] = c.End.RestorePointMS
		}
		if defect := DefectOf(err); err != nil && (defect == "" || defect == ErrNewerFormat) {
			return nil, err
		}
	}
	return endsMS, nil
}

// ChainFrom is like Chain, but starts at a given snapshot. head may be zero if it is lost.
func (s Series) ChainFrom(ctx context.Context, snapshot Manifest, head Head, atMS int64) (Chain, error) {
	c := Chain{Snapshot: snapshot, End: snapshot.Position}
	beyond, err := s.addOwnEntries(ctx, &c, atMS)
	if err != nil || c.passes(atMS) {
		return c, err
	}
	batched, damage := s.BatchedEntries(ctx, snapshot.Group, head)
	if damage != nil && !IsDamage(damage) {
		return c, damage
	}
	beyond = c.addBatched(batched, beyond, atMS)
	firstBeyond := beyond.Name
	if (c.End.Index < head.Index || beyond.Name != "") && !c.passes(atMS) {
		// A running cluster may have given the entries their own object since, and deleted their batches.
		if beyond, err = s.addOwnEntries(ctx, &c, atMS); err != nil {
			return c, err
		}
		beyond = c.addBatched(batched, beyond, atMS)
	}
	if c.passes(atMS) {
		return c, nil
	}
	if head.Index == c.End.Index {
		c.End.RestorePointMS = max(c.End.RestorePointMS, head.RestorePointMS)
	}
	if c.End.RestorePointMS > atMS || head.Index <= c.End.Index && beyond.Name == "" {
		return c, nil
	}
	if head.Index > 0 && head.Index <= c.End.Index {
		// Unconnected entries beyond the head were probably uploaded during the listing. If both
		// listings have the same hole, the current head is lost, and this is a former uploader's.
		if beyond.Name == firstBeyond && !beyond.InBatch() {
			if err := s.explainEnd(ctx, c, head, beyond, atMS); !errors.Is(err, ErrGap) {
				return c, err
			}
		}
		return c, nil
	}
	if damage != nil && c.End.Index+1 >= head.Batched.First {
		return c, damage
	}
	return c, s.explainEnd(ctx, c, head, beyond, atMS)
}

func (c Chain) passes(atMS int64) bool { return len(c.Entries) > 0 && c.End.ToMS > atMS }

// addBatched extends a chain with batched entries, and returns the new value of beyond.
func (c *Chain) addBatched(batched []Manifest, beyond Manifest, atMS int64) Manifest {
	for _, m := range batched {
		switch {
		case m.Index <= c.End.Index || c.passes(atMS):
		case m.First <= c.End.Index+1:
			c.Entries, c.End, beyond = append(c.Entries, m), m.Position, Manifest{}
		case beyond.Name == "":
			beyond = m
		}
	}
	return beyond
}

// addOwnEntries extends a chain with the objects in its group's directory. beyond has only
// the Name of the first manifest that does not connect to the chain, if any.
func (s Series) addOwnEntries(ctx context.Context, c *Chain, atMS int64) (beyond Manifest, err error) {
	var unread []string
	read := func() error {
		for m, err := range inParallel(ctx, unread, s.Manifest) {
			if err != nil {
				return err
			}
			if c.Entries, c.End = append(c.Entries, m), m.Position; c.passes(atMS) {
				break
			}
		}
		unread = nil
		return nil
	}
	end := c.End.Index
	for name, err := range s.names(ctx, KindEntries, c.Snapshot.Group, end+1) {
		if err == nil && len(unread) == parallelRequests {
			err = read()
		}
		if err != nil || c.passes(atMS) {
			return beyond, err
		}
		numbers := numbersIn(name)
		switch last, first := numbers[0], numbers[1]; {
		case last <= end:
		case first <= end+1: // a longer range from another node may bridge the distance to beyond
			unread, end, beyond.Name = append(unread, name), last, ""
		case beyond.Name == "":
			beyond.Name = name
		}
	}
	return beyond, read()
}

// explainEnd returns the reason why a chain ends although the backup continues.
func (s Series) explainEnd(ctx context.Context, c Chain, head Head, beyond Manifest, atMS int64) (err error) {
	defect, since, last := ErrTruncatedTail, head.Since, head.Index
	if beyond.Name != "" {
		if !beyond.InBatch() {
			if beyond, err = s.Manifest(ctx, beyond.Name); err != nil {
				return err
			}
		}
		defect, since, last = ErrMissingEntries, beyond.Since, beyond.First-1
	}
	if since > c.End.Index {
		if atMS == Latest && head.Snapshot == nil {
			return nil // the snapshot after the gap is unfinished, so this is the newest state
		}
		defect, last = ErrGap, since
	}
	return defect.errorf("%s lacks entries %d to %d, which follow %s", s.groupPrefix(c.Snapshot.Group), c.End.Index+1, last, timeText(c.End.RestorePointMS))
}

func timeText(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339Nano) }
