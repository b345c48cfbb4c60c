package storage

import (
	"testing"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// largestSync is a directory that records the most bytes that one fsync had to write.
type largestSync struct {
	FS
	bytes int
}

type unsyncedCounter struct {
	File
	dir   *largestSync
	bytes int
}

func (d *largestSync) Open(name string, create bool) (File, error) {
	f, err := d.FS.Open(name, create)
	return &unsyncedCounter{File: f, dir: d}, err
}

func (f *unsyncedCounter) WriteAt(b []byte, at int64) (int, error) {
	f.bytes += len(b)
	return f.File.WriteAt(b, at)
}

func (f *unsyncedCounter) Sync() error {
	f.dir.bytes, f.bytes = max(f.dir.bytes, f.bytes), 0
	return f.File.Sync()
}

func TestSnapshots_SyncInSmallSteps(t *testing.T) {
	path := t.TempDir()
	dir := &largestSync{FS: disk.Dir(path)}
	store, err := OpenSnapshots(SnapshotConfig{Dir: path, FS: dir})
	if err != nil {
		t.Fatal(err)
	}
	sink, err := store.Create(1, 1, 1, raft.Configuration{}, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := sink.Write(make([]byte, 9<<20)); err != nil {
		t.Fatal(err)
	}
	if err := sink.Close(); err != nil || dir.bytes == 0 || dir.bytes >= 2<<20 {
		t.Errorf("the log could wait behind an fsync of %d bytes: %v", dir.bytes, err)
	}
}
