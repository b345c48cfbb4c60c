package seglog

import (
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/storage/internal/disk"
	"github.com/edgereel/edgereel/storage/memfs"
)

// TestOpen_LongLogGone: a snapshot replaces a long log, whose segments are removed but the
// one that was being written. That one still tells of all entries, more than it could hold
// itself, and is no damage.
func TestOpen_LongLogGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fs := memfs.New()
		cfg := testConfig("memory")
		cfg.FS = fs
		l := openTest(t, cfg)
		g := l.Group(1)
		const last = 5000
		for i := uint64(1); i < last; i += 10 {
			store(t, g, i, i+9, 1)
		}
		if err := g.DeleteRange(1, last); err != nil {
			t.Fatal(err)
		}
		store(t, g, last+1, last+1, 2)
		if err := flushed(g); err != nil {
			t.Fatal(err)
		}
		synctest.Wait() // the segments are removed
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
		if room := fs.Total() / disk.LogHeaderSize; room >= last {
			t.Fatalf("the files that are left have room for %d entries: nothing to see", room)
		}
		again := openTest(t, cfg).Group(1)
		if e, err := again.extent(); err != nil || e != (extent{last + 1, last + 1}) {
			t.Errorf("the log is %v, %v", e, err)
		}
	})
}
