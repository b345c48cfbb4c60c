package backup

import (
	"cmp"
	"context"
	"slices"
	"time"
)

// keysLag bounds the time between a checkpoint and the upload of its key bundle.
const keysLag = time.Minute

// NewestKeys returns the manifest of the newest key bundle that the heads name. Another bundle may
// have a higher trust sequence, because v0.4.0 and earlier uploaded the keys of a cluster that had
// lost its disks. If the heads or their bundle are lost, it returns the newest of all.
func (s Series) NewestKeys(ctx context.Context) (Manifest, error) {
	var all []string
	for name, err := range s.names(ctx, KindKeys, Registry, 0) {
		if err != nil {
			return Manifest{}, err
		}
		all = append(all, name)
	}
	if len(all) < 2 {
		return s.newestBundle(ctx, all)
	}
	heads, err := s.readableHeads(ctx)
	if err != nil {
		return Manifest{}, err
	}
	var named []string
	for _, h := range heads {
		named = append(named, h.Keys)
	}
	slices.Sort(named)
	if len(named) == 0 || !slices.Contains(all, named[len(named)-1]) {
		return s.newestBundle(ctx, all)
	}
	isNamed := func(name string) bool { return slices.Contains(named, name) }
	best, err := s.newestBundle(ctx, slices.DeleteFunc(slices.Clone(all), func(name string) bool { return !isNamed(name) }))
	later := slices.DeleteFunc(all, func(name string) bool { return isNamed(name) || numbersIn(name)[0] < best.Seq })
	if err != nil || len(later) == 0 {
		return best, err
	}
	return s.keysBeyondHeads(ctx, heads, best, later)
}

// keysBeyondHeads handles a backup that continues after its heads, because an upload was interrupted
// or a head is lost. Those entries may need a later bundle, which was uploaded before them and
// extends the named one.
func (s Series) keysBeyondHeads(ctx context.Context, heads Heads, named Manifest, later []string) (Manifest, error) {
	var untilMS int64
	for group, h := range heads {
		c, err := s.Chain(ctx, group, Latest)
		if unlessUnreadable(err) != nil {
			return named, err
		}
		if c.End.Index > h.Index {
			untilMS = max(untilMS, c.End.RestorePointMS+keysLag.Milliseconds())
		}
	}
	if untilMS == 0 {
		return named, nil
	}
	best := named
	for m, err := range inParallel(ctx, later, s.Manifest) {
		if unlessUnreadable(err) != nil {
			return named, err
		}
		extends := len(m.Shards) >= len(named.Shards) && (Keys{KeyIDs: m.KeyIDs}).Covers(named) == nil
		if err == nil && extends && m.ToMS <= untilMS && compareBundles(m, best) >= 0 {
			best = m
		}
	}
	return best, nil
}

// newestBundle reads only the manifests with the newest trust record. names must be sorted.
func (s Series) newestBundle(ctx context.Context, names []string) (best Manifest, _ error) {
	if len(names) == 0 {
		return best, ErrMissingKey.errorf("%s has no key bundle", s.prefix())
	}
	for _, name := range names {
		if numbersIn(name)[0] < numbersIn(names[len(names)-1])[0] {
			continue
		}
		m, err := s.Manifest(ctx, name)
		if err != nil {
			return best, err
		}
		if compareBundles(m, best) >= 0 {
			best = m
		}
	}
	return best, nil
}

// compareBundles prefers the newer trust record. If the nodes' files differed, it prefers the
// bundle with most shards, then most keys, and then the latest.
func compareBundles(a, b Manifest) int {
	return cmp.Or(cmp.Compare(a.Seq, b.Seq), len(a.Shards)-len(b.Shards), len(a.KeyIDs)-len(b.KeyIDs), cmp.Compare(a.ToMS, b.ToMS))
}
