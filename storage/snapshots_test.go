package storage

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage/internal/disk"
	"github.com/edgereel/edgereel/storage/memfs"
	"github.com/edgereel/edgereel/testkit/tier"
)

var testServers = raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a:1"}, {ID: "b", Address: "b:1", Suffrage: raft.Nonvoter}}}

func openSnapshotsTest(t testing.TB, fs FS) *Snapshots {
	t.Helper()
	s, err := OpenSnapshots(SnapshotConfig{Dir: "memory", FS: fs})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// image is the content of the snapshot at an index.
func image(index uint64, size int) []byte {
	b := make([]byte, size)
	r := rand.New(rand.NewPCG(index, 1))
	for i := range b {
		b[i] = byte(r.Uint32())
	}
	return b
}

// writeSnapshot writes the image of an index in uneven pieces.
func writeSnapshot(s raft.SnapshotStore, index uint64, size int) error {
	sink, err := s.Create(1, index, index/10+1, testServers, 3, nil)
	if err != nil {
		return err
	}
	r := rand.New(rand.NewPCG(index, 2))
	for b := image(index, size); len(b) > 0; {
		n := min(len(b), 1+r.IntN(snapshotBlock))
		if _, err := sink.Write(b[:n]); err != nil {
			return errors.Join(err, sink.Cancel())
		}
		b = b[n:]
	}
	return sink.Close()
}

func TestSnapshots_RoundTrip(t *testing.T) {
	for _, size := range []int{0, 1, snapshotBlock - 1, snapshotBlock, snapshotBlock + 1, 3*snapshotBlock + 7, syncEvery + 5} {
		dir := filepath.Join(t.TempDir(), "a", "b")
		s, err := OpenSnapshots(SnapshotConfig{Dir: dir})
		if err != nil {
			t.Fatal(err)
		}
		for index := uint64(11); index < 15; index++ {
			if err := writeSnapshot(s, index, size); err != nil {
				t.Fatal(err)
			}
		}
		if s, err = OpenSnapshots(SnapshotConfig{Dir: dir}); err != nil {
			t.Fatal(err)
		}
		metas, err := s.List()
		if err != nil || len(metas) != 2 || metas[0].Index != 14 || metas[1].Index != 13 {
			t.Fatalf("%d bytes: List = %v, %v", size, metas, err)
		}
		meta, rc, err := s.Open(metas[0].ID)
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(rc)
		if err != nil || !bytes.Equal(got, image(14, size)) {
			t.Fatalf("%d bytes: read %d, %v", size, len(got), err)
		}
		if err := rc.Close(); err != nil {
			t.Fatal(err)
		}
		if meta.Size != int64(size) || meta.Term != 2 || meta.ConfigurationIndex != 3 || meta.Version != 1 || fmt.Sprint(meta.Configuration) != fmt.Sprint(testServers) {
			t.Fatalf("described as %+v", meta)
		}
	}
}

// TestSnapshots_EmptyLibraryFolder: `cluster recover` of v0.1.0 opened the raft
// library's store only to list it, which left an empty folder among the snapshots.
func TestSnapshots_EmptyLibraryFolder(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "snapshots"), 0o700); err != nil {
		t.Fatal(err)
	}
	s, err := OpenSnapshots(SnapshotConfig{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	for index := uint64(1); index <= 3; index++ {
		if err := writeSnapshot(s, index, 100); err != nil {
			t.Fatal(err)
		}
	}
	if metas, err := s.List(); err != nil || len(metas) != 2 || metas[0].Index != 3 || s.Damaged() {
		t.Errorf("listed %v, %v; damaged: %v", metas, err, s.Damaged())
	}
}

// TestSnapshots_Damage: a file that was cut or has a bit flipped is left out,
// or its damage ends the stream; a byte that was not written is never read.
func TestSnapshots_Damage(t *testing.T) {
	const size = 2*snapshotBlock + 99
	fs := memfs.New()
	s := openSnapshotsTest(t, fs)
	for _, index := range []uint64{1, 2} {
		if err := writeSnapshot(s, index, size); err != nil {
			t.Fatal(err)
		}
	}
	metas, _ := s.List()
	name := metas[0].ID + snapshotSuffix
	good := bytes.Clone(fs.Bytes(name))
	check := func(what string, b []byte) {
		t.Helper()
		fs.Put(name, b)
		s := openSnapshotsTest(t, fs)
		list, err := s.List()
		if err != nil || len(list) == 0 || list[len(list)-1].Index != 1 {
			t.Fatalf("%s: List = %v, %v", what, list, err)
		}
		if len(list) == 1 { // left out
			if _, _, err := s.Open(metas[0].ID); err == nil {
				t.Fatalf("%s: left out, yet opens", what)
			}
			return
		}
		_, rc, err := s.Open(metas[0].ID)
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(rc)
		var damage *DamageError
		if !errors.As(err, &damage) || damage.File != name || !bytes.HasPrefix(image(2, size), got) {
			t.Fatalf("%s: read %d bytes, %v", what, len(got), err)
		}
		if list, err := s.List(); err != nil || len(list) != 1 || list[0].Index != 1 {
			t.Fatalf("%s: after it was found damaged List = %v, %v", what, list, err)
		}
	}
	r := rand.New(rand.NewPCG(5, 5))
	for range tier.Small(30, 300) {
		at := r.IntN(len(good))
		check(fmt.Sprintf("cut to %d", at), good[:at])
		bad := bytes.Clone(good)
		bad[at] ^= 1 << r.IntN(8)
		check(fmt.Sprintf("bit flipped at %d", at), bad)
	}
	for at := range tier.Small(50, 200) { // the head, then the trailer
		bad := bytes.Clone(good)
		bad[at] ^= 4
		check(fmt.Sprintf("bit flipped at %d", at), bad)
		bad = bytes.Clone(good)
		bad[len(bad)-1-at] ^= 4
		check(fmt.Sprintf("bit flipped at %d from the end", at), bad)
	}
	swapped := bytes.Clone(good) // whole blocks in another order
	at := len(encodeSnapshotHead(*metas[0]))
	const span = blockHeader + snapshotBlock
	copy(swapped[at:], good[at+span:at+2*span])
	copy(swapped[at+span:], good[at:at+span])
	check("blocks swapped", swapped)
}

// badSector is a folder in which a place of one file cannot be read, or, where at is
// negative, the file cannot be opened.
type badSector struct {
	FS
	name string
	at   int64
}

func (b *badSector) Open(name string, create bool) (File, error) {
	f, err := b.FS.Open(name, create)
	if err != nil || name != b.name {
		return f, err
	}
	if b.at < 0 {
		return nil, errors.Join(&os.PathError{Op: "open", Path: name, Err: syscall.EIO}, f.Close())
	}
	return badFile{f, b.at}, nil
}

type badFile struct {
	File
	at int64
}

func (f badFile) ReadAt(p []byte, at int64) (int, error) {
	if at <= f.at && f.at < at+int64(len(p)) {
		return 0, &os.PathError{Op: "read", Path: "snapshot", Err: syscall.EIO}
	}
	return f.File.ReadAt(p, at)
}

// TestSnapshots_BadSector: a snapshot that the disk does not give back is left out like
// one that it changed, so that a restart and a leader take the one before.
func TestSnapshots_BadSector(t *testing.T) {
	const size = 2*snapshotBlock + 99
	for _, where := range []string{"inode", "head", "blocks", "trailer"} {
		t.Run(where, func(t *testing.T) {
			fs := &badSector{FS: memfs.New()}
			s := openSnapshotsTest(t, fs)
			for _, index := range []uint64{1, 2} {
				if err := writeSnapshot(s, index, size); err != nil {
					t.Fatal(err)
				}
			}
			metas, err := s.List()
			if err != nil || len(metas) != 2 {
				t.Fatalf("List = %v, %v", metas, err)
			}
			fs.name = metas[0].ID + snapshotSuffix
			fs.at = map[string]int64{"inode": -1, "head": 5, "blocks": snapshotBlock + 1000, "trailer": int64(len(fs.FS.(*memfs.FS).Bytes(fs.name))) - 3}[where]
			s = openSnapshotsTest(t, fs)
			if where == "blocks" {
				_, rc, err := s.Open(metas[0].ID)
				if err != nil {
					t.Fatal(err)
				}
				if _, err := io.ReadAll(rc); !errors.Is(err, syscall.EIO) {
					t.Errorf("read: %v", err)
				}
			}
			if list, err := s.List(); err != nil || len(list) != 1 || list[0].Index != 1 {
				t.Errorf("List = %v, %v", list, err)
			}
		})
	}
}

// snapshotFaults are the steps of one snapshot that may fail.
var snapshotFaults = []string{"create", "write", "sync", "rename", "syncdir", "remove"}

// TestSnapshots_FaultTable: each kind of step fails, with and without effect;
// after a restart and a power loss the newest snapshot is whole, and it is the
// new one wherever Close said so.
func TestSnapshots_FaultTable(t *testing.T) {
	for _, what := range snapshotFaults {
		for _, persisted := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/persisted=%v", what, persisted), func(t *testing.T) {
				for seed := range uint64(5) {
					faultySnapshot(t, what, persisted, seed)
				}
			})
		}
	}
}

func faultySnapshot(t *testing.T, what string, persisted bool, seed uint64) {
	fs := memfs.New()
	var fatal atomic.Int32
	s, err := OpenSnapshots(SnapshotConfig{Dir: "memory", FS: fs, OnFatal: func(error) { fatal.Add(1) }})
	if err != nil {
		t.Fatal(err)
	}
	for _, index := range []uint64{1, 2} {
		if err := writeSnapshot(s, index, snapshotBlock+5); err != nil {
			t.Fatal(err)
		}
	}
	fs.SetFault(func(w, _ string) (bool, bool) { return w == what, persisted })
	err = writeSnapshot(s, 3, snapshotBlock+5)
	if (err == nil) != (what == "remove") {
		t.Fatalf("Close = %v", err)
	}
	if want := what == "sync" || what == "syncdir"; (fatal.Load() == 1) != want {
		t.Errorf("OnFatal was called %d times", fatal.Load())
	}
	fs.SetFault(nil)
	if seed == 0 {
		newestIsWhole(t, fs.Exit(), err == nil)
		return
	}
	newestIsWhole(t, fs.Crash(rand.New(rand.NewPCG(seed, 1))), err == nil)
}

// newestIsWhole opens the folder after a crash and reads what is newest there.
func newestIsWhole(t *testing.T, fs *memfs.FS, done bool) {
	t.Helper()
	s := openSnapshotsTest(t, fs)
	metas, err := s.List()
	if err != nil || len(metas) == 0 || metas[0].Index < 2 || done && metas[0].Index != 3 {
		t.Fatalf("List = %v, %v", metas, err)
	}
	_, rc, err := s.Open(metas[0].ID)
	if err != nil {
		t.Fatal(err)
	}
	got, err := io.ReadAll(rc)
	if err != nil || !bytes.Equal(got, image(metas[0].Index, snapshotBlock+5)) {
		t.Fatalf("snapshot of %d holds %d bytes, %v", metas[0].Index, len(got), err)
	}
	if err := writeSnapshot(s, 4, 100); err != nil {
		t.Fatal(err)
	}
	names, _ := fs.List()
	if len(names) > 3 {
		t.Fatalf("left behind: %v", names)
	}
}

// TestSnapshots_KilledAtEveryStep loses power at every step of a third snapshot.
func TestSnapshots_KilledAtEveryStep(t *testing.T) {
	for k, more := 0, true; more; k++ {
		for seed := range uint64(4) {
			fs := memfs.New()
			s := openSnapshotsTest(t, fs)
			for _, index := range []uint64{1, 2} {
				if err := writeSnapshot(s, index, snapshotBlock+5); err != nil {
					t.Fatal(err)
				}
			}
			var left *memfs.FS
			n := 0
			fs.SetBefore(func(string, string) {
				if n++; n > k && left == nil {
					left = fs.Crash(rand.New(rand.NewPCG(seed, uint64(k))))
				}
			})
			err := writeSnapshot(s, 3, snapshotBlock+5)
			if more = left != nil; !more {
				left = fs.Crash(rand.New(rand.NewPCG(seed, uint64(k))))
			}
			newestIsWhole(t, left, err == nil)
		}
	}
}

// TestSnapshots_NothingIsLeft: a rename that fails leaves no file behind, and what is
// damaged goes once enough newer ones stand.
func TestSnapshots_NothingIsLeft(t *testing.T) {
	fs := memfs.New()
	s := openSnapshotsTest(t, fs)
	fs.SetFault(func(what, _ string) (bool, bool) { return what == "rename", false })
	for i := range uint64(3) {
		if err := writeSnapshot(s, 1+i, 1000); err == nil {
			t.Fatal("finished without its name")
		}
	}
	if names, _ := fs.List(); len(names) > 0 {
		t.Errorf("left behind: %v", names)
	}
	fs.SetFault(nil)

	if err := writeSnapshot(s, 1, 1000); err != nil {
		t.Fatal(err)
	}
	metas, err := s.List()
	if err != nil || len(metas) != 1 {
		t.Fatalf("List = %v, %v", metas, err)
	}
	hurt := metas[0].ID + snapshotSuffix
	fs.Bytes(hurt)[0] ^= 1
	for i, want := range []bool{true, false} { // two newer ones are kept
		if err := writeSnapshot(s, 2+uint64(i), 1000); err != nil {
			t.Fatal(err)
		}
		if there := fs.Bytes(hurt) != nil; there != want {
			t.Errorf("after %d newer snapshots the damaged one is there: %v", i+1, there)
		}
	}
}

// TestSnapshots_GiveWay: a snapshot that finds the disk full, or is told that the room
// is needed, gives back at once what it took.
func TestSnapshots_GiveWay(t *testing.T) {
	fs := memfs.New()
	asked := 0
	s, err := OpenSnapshots(SnapshotConfig{Dir: "memory", FS: fs, Room: func() error {
		if asked++; asked == 4 {
			return errors.New("the ledger needs the room")
		}
		return nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	for _, limit := range []int{2 * snapshotBlock, 0} {
		asked = 0
		fs.SetLimit(limit)
		sink, err := s.Create(1, 5, 1, testServers, 3, nil)
		if err != nil {
			t.Fatal(err)
		}
		if n, err := sink.Write(make([]byte, 5*snapshotBlock)); err == nil || fs.Total() != 0 {
			t.Errorf("limit %d: wrote %d, %v, and %d bytes are left", limit, n, err, fs.Total())
		}
		if err := sink.Close(); err == nil {
			t.Error("finished without its end")
		}
	}
	if err := writeSnapshot(s, 6, 100); err != nil {
		t.Errorf("the next one: %v", err)
	}
}

// TestSnapshots_ClockGoesBack: the snapshot that Close has just finished is the newest
// of its state, whatever the clock says.
func TestSnapshots_ClockGoesBack(t *testing.T) {
	now := time.UnixMilli(2_000_000_000_000)
	fs := memfs.New()
	open := func() *Snapshots {
		s, err := OpenSnapshots(SnapshotConfig{Dir: "memory", FS: fs, Now: func() time.Time { return now }})
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	s := open()
	for i := range 4 {
		if i == 2 {
			s = open()
		}
		sink, err := s.Create(1, 100, 1, testServers, 3, nil)
		if err == nil {
			err = sink.Close()
		}
		if err != nil {
			t.Fatal(err)
		}
		if metas, err := s.List(); err != nil || metas[0].ID != sink.ID() {
			t.Errorf("%s is not the newest of %v, %v", sink.ID(), metas, err)
		}
		now = now.Add(-time.Hour)
	}
}

func TestSnapshots_Cancel(t *testing.T) {
	fs := memfs.New()
	s := openSnapshotsTest(t, fs)
	sink, err := s.Create(1, 1, 1, testServers, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := sink.Write(image(1, snapshotBlock*2)); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(sink.Cancel(), sink.Cancel()); err != nil {
		t.Fatal(err)
	}
	if _, err := sink.Write([]byte("x")); !errors.Is(err, ErrClosed) {
		t.Fatalf("Write after Cancel = %v", err)
	}
	if names, _ := fs.List(); len(names) != 0 {
		t.Fatalf("left behind: %v", names)
	}
	if _, err := s.Create(0, 1, 1, testServers, 1, nil); err == nil {
		t.Fatal("a version of raft's that is not known was taken")
	}
}

const goldenSnapshot = "testdata/snapshot-v1.snap"

// TestSnapshots_Golden: a file of version 1 opens for ever, and the same calls
// write the same bytes.
func TestSnapshots_Golden(t *testing.T) {
	fs := memfs.New()
	s := openSnapshotsTest(t, fs)
	if err := writeSnapshot(s, 12, 200); err != nil {
		t.Fatal(err)
	}
	metas, _ := s.List()
	got := fs.Bytes(metas[0].ID + snapshotSuffix)
	if os.Getenv("EDGEREEL_WRITE_GOLDEN") == "snapshot" {
		if err := os.WriteFile(goldenSnapshot, got, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(goldenSnapshot)
	if err != nil || !bytes.Equal(got, want) {
		t.Fatalf("the file is not what version 1 writes (%v)", err)
	}
	old := memfs.New()
	old.Put("2-12-1.snap", want)
	_, rc, err := openSnapshotsTest(t, old).Open("2-12-1")
	if err != nil {
		t.Fatal(err)
	}
	if b, err := io.ReadAll(rc); err != nil || !bytes.Equal(b, image(12, 200)) {
		t.Fatalf("the golden snapshot holds %d bytes, %v", len(b), err)
	}
	newer := bytes.Clone(want)
	newer[4] = snapshotVersion + 1
	h := len(encodeSnapshotHead(*metas[0]))
	copy(newer[h-disk.CRCSize:], disk.SealSum("", newer[:h-disk.CRCSize]))
	old.Put("2-13-1.snap", newer)
	if _, err := openSnapshotsTest(t, old).List(); !errors.Is(err, ErrNewerFormat) {
		t.Fatalf("a newer file: List = %v", err)
	}
}
