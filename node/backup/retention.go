package backup

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"
)

// MaxLedgerLagMS is the most by which the time of a working shard trails the voters' clocks. On an
// idle shard, it advances only once a minute.
const MaxLedgerLagMS = int64(5 * time.Minute / time.Millisecond)

// takenMS returns the date in a snapshot's name. A restore goes by the ledger's time, so that
// counts if the uploader's clock is behind it, or further ahead than an idle shard explains.
func takenMS(snapshot string) int64 {
	numbers := numbersIn(snapshot)
	ledgerMS, clockMS := int64(numbers[1]), int64(numbers[2])
	if ledgerMS != 0 && clockMS-ledgerMS > MaxLedgerLagMS {
		return ledgerMS
	}
	return max(clockMS, ledgerMS)
}

// Prune deletes the snapshots and entries of a group that no restore to cutoffMS or
// later needs. It keeps the newest intact snapshot from before that time and everything
// after it. An interrupted call leaves a valid backup.
//
// A snapshot is misdated if it is later than horizonMS, or earlier than its predecessor. It then
// neither delays nor causes a deletion.
func (s Series) Prune(ctx context.Context, group uint32, cutoffMS, horizonMS int64) error {
	var expired []string
	for name, err := range s.names(ctx, KindSnapshot, group, 0) {
		if err != nil {
			return err
		}
		atMS := takenMS(name)
		if atMS > horizonMS || len(expired) > 0 && atMS < takenMS(expired[len(expired)-1]) {
			continue
		}
		if atMS > cutoffMS {
			break
		}
		expired = append(expired, name)
	}
	for i := len(expired) - 1; i >= 0; i-- {
		base, err := s.Stored(ctx, expired[i])
		if DefectOf(err) != "" {
			continue
		}
		if err != nil {
			return err
		}
		dir := s.directory(KindSnapshot, group)
		if err := s.deleteWhile(ctx, dir, func(name string) bool { return name < dir+base.stem() }); err != nil {
			return err
		}
		return s.deleteWhile(ctx, s.directory(KindEntries, group), func(name string) bool { return numbersIn(name)[0] <= base.Index })
	}
	return nil
}

// PruneFutureCopies deletes the snapshots that have the same state as a head's, and a date after
// horizonMS. Their names sort last, so a restore would prefer them and report their date.
func (s Series) PruneFutureCopies(ctx context.Context, current Manifest, horizonMS int64) error {
	if current.RestorePointMS > horizonMS {
		return nil
	}
	for o, err := range s.Store.List(ctx, fmt.Sprintf("%s%020d-", s.directory(KindSnapshot, current.Group), current.Index), "") {
		if err == nil && int64(numbersIn(o.Name)[2]) > horizonMS {
			if _, err = s.Stored(ctx, current.Name); err == nil {
				// The manifest goes first, so that an interruption leaves a valid backup.
				stem, _, _ := strings.Cut(path.Base(o.Name), ".")
				err = s.Store.Delete(ctx, path.Join(path.Dir(o.Name), stem+manifestSuffix))
			}
			if err == nil {
				err = s.Store.Delete(ctx, o.Name)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// PruneShared deletes the key bundles that were superseded before cutoffMS. It also
// deletes the series of former recipients that ended before then, except for their
// segments, blobs and keys. Neither happens until all groups of s are complete.
func (s Series) PruneShared(ctx context.Context, groups []uint32, cutoffMS int64) error {
	var oldest Manifest
	headOf := s.headReader(ctx)
	for _, group := range groups {
		head, err := headOf(group)
		if DefectOf(err) != "" || err == nil && (head.Snapshot == nil || !head.HistoryComplete) {
			return nil //nolint:nilerr // nothing is deleted until every group has a complete backup
		}
		if err != nil {
			return err
		}
		if oldest.Name == "" || head.Keys < oldest.Name {
			if oldest, err = s.Stored(ctx, head.Keys); err != nil {
				return err
			}
		}
	}
	all, err := ListSeries(ctx, s.Store, s.Cluster)
	for _, other := range all {
		if other.ID != s.ID && other.Signer() == s.Signer() {
			err = errors.Join(err, other.expire(ctx, groups, cutoffMS))
		}
	}
	if err != nil || oldest.ToMS > cutoffMS {
		return err
	}
	return s.deleteWhile(ctx, s.directory(KindKeys, Registry), func(name string) bool { return numbersIn(name)[0] < oldest.Seq })
}

// PruneBatches deletes the batches that no head needs, if they are dated before cutoffMS or after horizonMS.
func (s Series) PruneBatches(ctx context.Context, cutoffMS, horizonMS int64) error {
	heads, err := s.newestHeads(ctx)
	if err != nil {
		return err
	}
	for o, err := range s.Store.List(ctx, s.batchDirectory(), "") {
		if err != nil {
			return err
		}
		atMS := int64(numbersIn(o.Name)[0])
		needed := cutoffMS <= atMS && atMS <= horizonMS
		for _, h := range heads {
			needed = needed || h.Batched.OldestMS <= atMS && atMS <= h.Batched.NewestMS
		}
		if needed {
			continue
		}
		if err := s.Store.Delete(ctx, o.Name); err != nil {
			return err
		}
	}
	return nil
}

// expire deletes all snapshots, entries and heads if every head is older than cutoffMS.
func (s Series) expire(ctx context.Context, groups []uint32, cutoffMS int64) error {
	var prefixes []string
	headOf := s.headReader(ctx)
	for _, group := range groups {
		switch head, err := headOf(group); {
		case errors.Is(err, ErrMissingManifest):
		case err != nil || head.RestorePointMS > cutoffMS:
			return err
		default:
			prefixes = append(prefixes, s.directory(KindSnapshot, group), s.directory(KindEntries, group), s.HeadName(group))
		}
	}
	if len(prefixes) == 0 {
		return nil
	}
	for _, prefix := range append(prefixes, s.batchDirectory(), s.headsDirectory()) {
		if err := s.deleteWhile(ctx, prefix, func(string) bool { return true }); err != nil {
			return err
		}
	}
	return nil
}

// deleteWhile deletes the objects under prefix in order, up to the first to be kept.
func (s Series) deleteWhile(ctx context.Context, prefix string, expired func(name string) bool) error {
	for o, err := range s.Store.List(ctx, prefix, "") {
		if err != nil || !expired(o.Name) {
			return err
		}
		if err := s.Store.Delete(ctx, o.Name); err != nil {
			return err
		}
	}
	return nil
}
