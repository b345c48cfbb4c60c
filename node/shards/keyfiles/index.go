package keyfiles

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/edgereel/edgereel/wallet"
)

// maxUnindexed is how many key files a look-up keeps in memory while the index is behind.
const maxUnindexed = 16

// An Index finds keys in a shard's key files. It is a cache, which is rebuilt from them if it is
// missing or corrupt. Only one goroutine may call Update and Close, but any may look up keys.
type Index struct {
	Dir Dir
	// HasSpace reports whether the disk can spare more bytes.
	HasSpace func(bytes int64) bool
	// Replaying reports whether the replica may know fewer files than before its start. It may be nil.
	Replaying func() bool

	// runs cover the first files without gaps.
	runs atomic.Pointer[[]*openRun]

	mu sync.Mutex
	// unindexed reads the entries of the files that follow the runs, once for each.
	unindexed map[numberedFile]func() (entries, error)
}

type numberedFile struct {
	wallet.KeyFile

	number int
}

// Find completes a check with what the files hold. If it cannot read what it needs, it fails.
func (x *Index) Find(files []wallet.KeyFile, check *wallet.KeyCheck) error {
	hits, err := x.locate(files, check.Unused)
	if err != nil {
		return err
	}
	for i := range hits {
		record, err := x.Dir.record(files[hits[i].file()], &hits[i])
		if err != nil {
			return err
		}
		check.Use(wallet.KeyRecord{Key: wallet.ID(hits[i][:]), Record: record})
	}
	return nil
}

// locate returns the entries of those keys that are in the files.
func (x *Index) locate(files []wallet.KeyFile, keys []wallet.ID) ([]entry, error) {
	for {
		runs := x.runs.Load()
		hits, err := x.search(runs, files, keys)
		if err == nil || runs == x.runs.Load() { // otherwise Update may have closed a run
			return slices.DeleteFunc(hits, func(e entry) bool { return e.file() >= len(files) }), err
		}
	}
}

// covered returns how many files the runs cover.
func covered(runs *[]*openRun) int {
	if runs == nil || len(*runs) == 0 {
		return 0
	}
	return (*runs)[len(*runs)-1].end
}

// behind returns the files that the index does not cover yet.
func (x *Index) behind(files []wallet.KeyFile) []wallet.KeyFile {
	return files[min(covered(x.runs.Load()), len(files)):]
}

func (x *Index) search(runs *[]*openRun, files []wallet.KeyFile, keys []wallet.ID) (hits []entry, err error) {
	indexed := covered(runs)
	if len(files)-indexed > maxUnindexed {
		return nil, fmt.Errorf("%d of %d key files are indexed", indexed, len(files))
	}
	if runs != nil {
		for _, r := range *runs {
			if hits, err = r.find(keys, hits); err != nil {
				return nil, x.dropIfCorrupt(r.run, err)
			}
		}
	}
	for number := indexed; number < len(files); number++ {
		all, err := x.load(numberedFile{files[number], number}, true)
		if err != nil {
			return nil, err
		}
		for i := range keys {
			if _, e, found := all.search(&keys[i]); found {
				hits = append(hits, e)
			}
		}
	}
	return hits, nil
}

// load returns the entries of a file. If keep is true, they stay in memory until a run has them.
func (x *Index) load(f numberedFile, keep bool) (entries, error) {
	x.mu.Lock()
	read := x.unindexed[f]
	if read == nil {
		read = sync.OnceValues(func() (entries, error) { return x.Dir.entries(f) })
		if x.unindexed == nil {
			x.unindexed = map[numberedFile]func() (entries, error){}
		}
		if keep {
			x.unindexed[f] = read
		}
	}
	x.mu.Unlock()
	all, err := read()
	if err != nil {
		x.forget(func(other numberedFile) bool { return other == f })
	}
	return all, err
}

func (x *Index) forget(matches func(numberedFile) bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	maps.DeleteFunc(x.unindexed, func(f numberedFile, _ func() (entries, error)) bool { return matches(f) })
}

// dropIfCorrupt deletes a run that err has shown to be corrupt, so that Update rebuilds it.
func (x *Index) dropIfCorrupt(r run, err error) error {
	if errors.Is(err, errCorrupt) {
		return errors.Join(err, x.remove(r.name))
	}
	return err
}

func (x *Index) remove(name string) error {
	if err := os.Remove(x.Dir.join(name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// publish gives look-ups the runs, up to the first that cannot be opened.
func (x *Index) publish(runs []run) (err error) {
	var old, open []*openRun
	if current := x.runs.Load(); current != nil {
		old = *current
	}
	for _, r := range runs {
		var o *openRun
		if i := slices.IndexFunc(old, func(o *openRun) bool { return o.run == r }); i >= 0 {
			o = old[i]
		} else if o, err = r.open(x.Dir); err != nil {
			err = x.dropIfCorrupt(r, err)
			break
		}
		open = append(open, o)
	}
	if !slices.Equal(old, open) {
		x.runs.Store(&open)
	}
	x.forget(func(f numberedFile) bool { return f.number < covered(&open) })
	for _, o := range old {
		if !slices.Contains(open, o) {
			_ = o.file.Close() // only read
		}
	}
	return err
}

// Close closes the files of the index.
func (x *Index) Close() { _ = x.publish(nil) } // it opens nothing
