package keyfiles

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/edgereel/edgereel/wallet"
)

// fanOut is how many runs or files are merged at once. The index has one run for each digit of
// the number of files in that base, so a look-up and the upkeep per key both grow logarithmically.
const fanOut = 16

// maxUnindexed is how many key files a look-up reads whole while the index is behind.
const maxUnindexed = 16

// An Index finds keys in a shard's key files. It is a cache, which is rebuilt from them if it is
// missing or corrupt. Only one goroutine may call Update, but any may call Unused.
type Index struct {
	Dir Dir
	// HasSpace reports whether the disk can spare more bytes.
	HasSpace func(bytes int64) bool

	// runs cover the first files without gaps.
	runs atomic.Pointer[[]run]
}

// Unused returns the keys that are in none of the files. If it cannot read what it needs, it fails.
func (x *Index) Unused(files []wallet.KeyFile, keys []wallet.ID) ([]wallet.ID, error) {
	for {
		runs := x.runs.Load()
		unused, err := x.search(runs, files, slices.Clone(keys))
		if err == nil || runs == x.runs.Load() { // otherwise Update may have deleted a run
			return unused, err
		}
	}
}

func (x *Index) search(runs *[]run, files []wallet.KeyFile, keys []wallet.ID) (_ []wallet.ID, err error) {
	indexed := 0
	if runs != nil {
		for _, r := range *runs {
			if keys, err = x.searchRun(r, keys); err != nil {
				return nil, err
			}
			indexed = r.end
		}
	}
	if len(files)-indexed > maxUnindexed {
		return nil, fmt.Errorf("%d of %d key files are indexed", indexed, len(files))
	}
	for _, f := range files[min(indexed, len(files)):] {
		held, err := x.Dir.keys(f)
		if err != nil {
			return nil, err
		}
		keys = slices.DeleteFunc(keys, func(key wallet.ID) bool {
			_, found := slices.BinarySearchFunc(held, key, compare)
			return found
		})
	}
	return keys, nil
}

func (x *Index) searchRun(r run, keys []wallet.ID) (unused []wallet.ID, _ error) {
	file, err := os.Open(x.Dir.join(r.name))
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // only read
	for _, key := range keys {
		if found, err := r.contains(file, key); err != nil {
			return nil, x.dropIfCorrupt(r, err)
		} else if !found {
			unused = append(unused, key)
		}
	}
	return unused, nil
}

// dropIfCorrupt deletes a run that err has shown to be corrupt, so that Update rebuilds it.
func (x *Index) dropIfCorrupt(r run, err error) error {
	if errors.Is(err, errCorrupt) {
		return errors.Join(err, os.Remove(x.Dir.join(r.name)))
	}
	return err
}

// Update makes the index cover all files, and deletes the runs that it no longer needs.
func (x *Index) Update(ctx context.Context, files []wallet.KeyFile) error {
	names, err := x.Dir.names()
	if err != nil {
		return err
	}
	b := builder{Index: x, files: files}
	for name := range names {
		first, end, ok := spanOf(name)
		if !ok || end > len(files) { // a run can be ahead of a replica that is still replaying its log
			continue
		}
		if 0 <= first && first < end && runOf(files, first, end).name == name {
			b.have = append(b.have, runOf(files, first, end))
		} else if err := os.Remove(x.Dir.join(name)); err != nil {
			return err
		}
	}
	err = b.undoWriteOffs(names)
	b.publish()
	for first := 0; first < len(files) && err == nil; {
		unit := unitBelow(len(files) - first + 1)
		end := first + (len(files)-first)/unit*unit
		_, err = b.build(ctx, first, end)
		first = end
	}
	return err
}

// spanOf returns the files that a run covers, if name is that of a run.
func spanOf(name string) (first, end int, ok bool) {
	if !strings.HasSuffix(name, runSuffix) {
		return 0, 0, false
	}
	_, err := fmt.Sscanf(name, "%d-%d-", &first, &end)
	return first, end, err == nil
}

// unitBelow returns the largest power of fanOut that is less than count, or 1.
func unitBelow(count int) int {
	unit := 1
	for unit*fanOut < count {
		unit *= fanOut
	}
	return unit
}

// builder is the state of one Update. have lists the runs on disk.
type builder struct {
	*Index

	files []wallet.KeyFile
	have  []run
}

// undoWriteOffs handles the written-off files of which a copy has turned up. It deletes their
// runs first, because those may lack their keys.
func (b *builder) undoWriteOffs(names map[string]bool) error {
	for name := range names {
		digest, lost := strings.CutSuffix(name, lostSuffix)
		if !lost || !names[digest+keysSuffix] {
			continue
		}
		at := slices.IndexFunc(b.files, func(f wallet.KeyFile) bool { return f.Digest.String() == digest })
		if at < 0 {
			continue
		}
		if _, err := b.Dir.keys(b.files[at]); err != nil {
			return err
		}
		for other := range names { // this includes the runs that are ahead of the replica
			if first, end, ok := spanOf(other); ok && first <= at && at < end {
				if err := os.Remove(b.Dir.join(other)); err != nil && !errors.Is(err, fs.ErrNotExist) {
					return err
				}
			}
		}
		b.have = slices.DeleteFunc(b.have, func(r run) bool { return r.first <= at && at < r.end })
		if err := os.Remove(b.Dir.join(name)); err != nil {
			return err
		}
	}
	return nil
}

// longest returns the longest run on disk that starts at first and ends by end.
func (b *builder) longest(first, end int) (best run, ok bool) {
	for _, r := range b.have {
		if r.first == first && r.end <= end && r.end > best.end {
			best, ok = r, true
		}
	}
	return best, ok
}

// publish gives look-ups the longest runs that follow each other from the first file on.
func (b *builder) publish() {
	var runs []run
	for r, ok := b.longest(0, len(b.files)); ok; r, ok = b.longest(r.end, len(b.files)) {
		runs = append(runs, r)
	}
	if old := b.runs.Load(); old == nil || !slices.Equal(*old, runs) {
		b.runs.Store(&runs)
	}
}

// build returns the run from first to end. It merges the run from smaller ones unless it exists.
func (b *builder) build(ctx context.Context, first, end int) (run, error) {
	r, ok := b.longest(first, end)
	if !ok || r.end < end {
		r = runOf(b.files, first, end)
		if err := b.merge(ctx, r); err != nil {
			return r, err
		}
		b.have = append(b.have, r)
		b.publish()
	}
	var failed error
	b.have = slices.DeleteFunc(b.have, func(part run) bool {
		superseded := part != r && first <= part.first && part.end <= end
		if superseded {
			if err := os.Remove(b.Dir.join(part.name)); !errors.Is(err, fs.ErrNotExist) {
				failed = errors.Join(failed, err)
			}
		}
		return superseded
	})
	return r, failed
}

func (b *builder) merge(ctx context.Context, r run) error {
	var sources []source
	unit := unitBelow(r.end - r.first)
	for at := r.first; at < r.end; {
		part, ok := b.longest(at, r.end)
		if ok = ok && part.end%unit == 0; !ok && unit == 1 {
			keys, err := b.Dir.keys(b.files[at])
			if err != nil {
				return err
			}
			sources, at = append(sources, source{keys: keys}), at+1
			continue
		}
		var err error
		if !ok {
			if part, err = b.build(ctx, at, at+unit); err != nil {
				return err
			}
		}
		file, err := os.Open(b.Dir.join(part.name))
		if err != nil {
			return err
		}
		defer func() { _ = file.Close() }() // only read
		sources, at = append(sources, b.scan(part, file)), part.end
	}
	if sizeBytes := r.keys * int64(keyBytes); !b.HasSpace(sizeBytes) {
		return fmt.Errorf("the disk lacks %d bytes for the index", sizeBytes)
	}
	return r.write(ctx, b.Dir, sources)
}

// scan returns a source of all keys of a run.
func (b *builder) scan(r run, file *os.File) source {
	page, buffer := int64(-1), new(pageBuffer)
	return source{next: func() ([]wallet.ID, error) {
		if page++; page*pageKeys >= r.keys {
			return nil, nil
		}
		keys, err := r.readPage(file, level{keys: r.keys}, page, buffer)
		return keys, b.dropIfCorrupt(r, err)
	}}
}
