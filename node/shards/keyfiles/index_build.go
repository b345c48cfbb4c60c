package keyfiles

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/wallet"
)

// fanOut is how many runs or files are merged at once. The index has one run for each digit of
// the number of files in that base, so a look-up and the upkeep per key both grow logarithmically.
const fanOut = 16

// pausePages is how many pages a merge writes between two syncs and looks for new files.
const pausePages = 1024

// Update makes the index cover the shard's files, and deletes the runs that it no longer needs.
// files returns the present list, so that a long merge can pause to index the newest ones.
func (x *Index) Update(ctx context.Context, files func() []wallet.KeyFile) error {
	names, err := x.Dir.names()
	if err != nil {
		return err
	}
	replaying, hasRunAhead := x.Replaying != nil && x.Replaying(), false
	b := builder{Index: x, latest: files, files: files()}
	for name := range names {
		first, end, ok := spanOf(name)
		if !ok || end > len(b.files) {
			hasRunAhead = hasRunAhead || ok
			continue
		}
		if 0 <= first && first < end && runOf(b.files, first, end).name == name {
			b.have = append(b.have, runOf(b.files, first, end))
		} else if err := x.remove(name); err != nil {
			return err
		}
	}
	if err := errors.Join(b.undoWriteOffs(names), b.publishLongest()); err != nil {
		return err
	}
	// The replay takes a moment, and then that run serves. Building its parts again can take hours.
	if replaying && hasRunAhead {
		return nil
	}
	return b.buildFrom(ctx, 0)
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

	latest func() []wallet.KeyFile
	files  []wallet.KeyFile
	have   []run
	// busyEnd is the end of the run that is being built, for which other runs may be parts.
	busyEnd int
}

// buildFrom builds the run of each digit, except for those that begin before a file. It continues
// after a failure, because look-ups can use the parts of a run for which the disk has no space.
func (b *builder) buildFrom(ctx context.Context, from int) (failed error) {
	defer func(outer int) { b.busyEnd = outer }(b.busyEnd)
	for first := 0; first < len(b.files) && ctx.Err() == nil; first = b.busyEnd {
		unit := unitBelow(len(b.files) - first + 1)
		b.busyEnd = first + (len(b.files)-first)/unit*unit
		if first >= from {
			if _, err := b.build(ctx, first, b.busyEnd); failed == nil {
				failed = err
			}
		}
	}
	return errors.Join(failed, ctx.Err())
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
		if _, err := b.Dir.Export(b.files[at]); err != nil {
			return err
		}
		for other := range names { // this includes the runs that are ahead of the replica
			if first, end, ok := spanOf(other); ok && first <= at && at < end {
				if err := b.remove(other); err != nil {
					return err
				}
			}
		}
		b.have = slices.DeleteFunc(b.have, func(r run) bool { return r.first <= at && at < r.end })
		b.forget(func(f numberedFile) bool { return f.number == at })
		if err := b.remove(name); err != nil {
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

// publishLongest gives look-ups the longest runs that follow each other from the first file on.
func (b *builder) publishLongest() error {
	var runs []run
	for r, ok := b.longest(0, len(b.files)); ok; r, ok = b.longest(r.end, len(b.files)) {
		runs = append(runs, r)
	}
	return b.publish(runs)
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
		if err := b.publishLongest(); err != nil {
			return r, err
		}
	}
	var failed error
	b.have = slices.DeleteFunc(b.have, func(part run) bool {
		superseded := part != r && first <= part.first && part.end <= end
		if superseded {
			failed = errors.Join(failed, b.remove(part.name))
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
			all, err := b.load(numberedFile{b.files[at], at}, false)
			if err != nil {
				return err
			}
			sources, at = append(sources, source{batch: all}), at+1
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
		sources, at = append(sources, part.scan(file, func(err error) error { return b.dropIfCorrupt(part, err) })), part.end
	}
	if sizeBytes := r.keys * entryBytes; !b.HasSpace(sizeBytes) {
		return fmt.Errorf("the disk lacks %d bytes for the index", sizeBytes)
	}
	pages := 0
	return durable.Write(b.Dir.join(r.name), 0o600, func(file *os.File) error {
		return r.write(file, sources, func() error {
			if pages++; pages%pausePages != 0 || unit == 1 {
				return ctx.Err()
			}
			b.indexNewFiles(ctx)
			return file.Sync() // gigabytes at once would stall the syncs of the Raft logs
		})
	})
}

// indexNewFiles keeps look-ups working during a merge that takes minutes.
func (b *builder) indexNewFiles(ctx context.Context) {
	if latest := b.latest(); len(latest) > len(b.files) {
		b.files = latest
		_ = b.buildFrom(ctx, b.busyEnd) // the merge's own buildFrom tries again, and reports it
	}
}
