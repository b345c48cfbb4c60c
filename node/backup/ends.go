package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/storage/objectstore"
)

// End identifies the committed entry that a group's backup has reached. Its fields are those of a [Head].
type End struct {
	Group       uint32 `json:"group"`
	Index       uint64 `json:"index"`
	Seq         uint64 `json:"seq"`
	Hash        string `json:"hash,omitzero"`
	EntryDigest string `json:"entry_digest,omitzero"`
}

// End returns the entry that a group's head names.
func (h Head) End(group uint32) End { return End{group, h.Index, h.Seq, h.Hash, h.EntryDigest} }

// Ends returns the end of each group in each of the cluster's series, including the groups that
// this node does not know. If a group has lost its head, its newest snapshot counts. After a failure,
// it also returns the ends that it has read, because each of them can prove a loss.
func (w *Writer) Ends(ctx context.Context) (ends []End, err error) {
	all, err := w.ownSeries(ctx)
	if err != nil {
		return nil, err
	}
	for _, s := range all {
		heads, err := s.readableHeads(ctx)
		if err != nil {
			return ends, err
		}
		for group, h := range heads {
			if h.Index == 0 {
				if h.Position, err = s.newestSnapshot(ctx, group); err != nil {
					return ends, err
				}
			}
			if h.Index > 0 {
				ends = append(ends, h.End(group))
			}
		}
	}
	return ends, nil
}

// readableHeads returns the newest readable head of every group in the series. It is zero for a
// group that has only a directory.
func (s Series) readableHeads(ctx context.Context) (Heads, error) {
	heads, err := s.mergeHeads(ctx, unlessUnreadable)
	if err != nil {
		return nil, err
	}
	groups, err := s.storedGroups(ctx)
	if err != nil {
		return nil, err
	}
	groups = slices.DeleteFunc(groups, func(group uint32) bool { return heads[group].Index > 0 })
	next := 0
	for h, err := range inParallel(ctx, groups, func(ctx context.Context, group uint32) (Head, error) {
		h, _, err := s.OwnHead(ctx, group)
		return h, unlessUnreadable(err)
	}) {
		if err != nil {
			return nil, err
		}
		heads[groups[next]] = h
		next++
	}
	return heads, nil
}

func (s Series) storedGroups(ctx context.Context) (groups []uint32, err error) {
	dirs, err := s.Store.Dirs(ctx, s.prefix())
	for _, dir := range dirs {
		group := Registry
		_, _ = fmt.Sscanf(dir, "shard-%d", &group) // the comparison rejects other directories
		if s.groupPrefix(group) == s.prefix()+dir+"/" {
			groups = append(groups, group)
		}
	}
	return groups, err
}

// newestSnapshot returns the zero position if the snapshot is missing or unreadable.
func (s Series) newestSnapshot(ctx context.Context, group uint32) (Position, error) {
	var newest string
	for name, err := range s.names(ctx, KindSnapshot, group, 0) {
		if newest = name; err != nil {
			return Position{}, err
		}
	}
	if newest == "" {
		return Position{}, nil
	}
	m, err := s.Manifest(ctx, newest)
	return m.Position, unlessUnreadable(err)
}

// unlessUnreadable ignores a file that a retry could not read either.
func unlessUnreadable(err error) error {
	if IsDamage(err) || errors.Is(err, objectstore.ErrCold) {
		return nil
	}
	return err
}
