package journal

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/storage/internal/disk"
	"github.com/edgereel/edgereel/storage/internal/logtest"
)

// TestJournal_MendsFromPeer: a sealed segment that is damaged, cut off or gone is found
// by Verify and by whoever reads it, and a peer's copy takes its place at once.
func TestJournal_MendsFromPeer(t *testing.T) {
	peer := openJournalTest(t, t.TempDir())
	appendAll(t, peer, 1, 6*testSegment+3)
	dir := t.TempDir()
	j := openJournalTest(t, dir)
	appendAll(t, j, 1, 6*testSegment+3)
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	logtest.DamageAt(t, filepath.Join(dir, segmentName(testSegment+1)), 100)
	logtest.DamageAt(t, filepath.Join(dir, segmentName(3*testSegment+1)), 100)
	cfg := journalConfig(dir)
	cfg.VerifySegments = 2
	var heard []SegmentRef
	cfg.OnDamage = func(ref SegmentRef) { heard = append(heard, ref) }
	j, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = j.Close() }()
	if err := os.Remove(filepath.Join(dir, segmentName(4*testSegment+1))); err != nil {
		t.Fatal(err)
	}

	refs, _, err := peer.At(6 * testSegment)
	if err != nil {
		t.Fatal(err)
	}
	want := []SegmentRef{refs[1], refs[3], refs[4]}
	if _, err := j.Get(3*testSegment + 1); err == nil || !slices.Equal(heard, want[1:2]) {
		t.Errorf("a damaged record is read: %v, heard %v", err, heard)
	}
	// The replay of a log meets the damaged segment, too.
	if err := j.Append(records(testSegment, 2*testSegment+2)); err != nil {
		t.Errorf("replay: %v", err)
	}
	every := func(context.Context) error { return nil }
	if err := j.Verify(t.Context(), every); err == nil || !slices.Equal(j.Damaged(), want) || len(heard) != 3 {
		t.Errorf("Verify = %v, damaged %v, heard of %d", err, j.Damaged(), len(heard))
	}
	if missing, err := j.Missing(refs); err != nil || !slices.Equal(missing, want) {
		t.Errorf("Missing = %v, %v", missing, err)
	}
	for _, ref := range want {
		if _, err := j.OpenSegment(ref); !errors.Is(err, ErrNotFound) {
			t.Errorf("the damaged copy is given away: %v", err)
		}
		r, err := peer.OpenSegment(ref)
		if err == nil {
			err = errors.Join(j.InstallSegment(ref, r), r.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := j.Verify(t.Context(), every); err != nil || len(j.Damaged()) != 0 {
		t.Errorf("after mending: %v, damaged %v", err, j.Damaged())
	}
	checkJournal(t, j, 6*testSegment+3)
}

// TestJournal_AppendDoesNotWaitForInstall: a peer's copy takes the place of a damaged
// segment on a disk that hangs. Records are appended meanwhile.
func TestJournal_AppendDoesNotWaitForInstall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		hang, hanging := false, make(chan struct{})
		cfg := journalConfig(dir)
		cfg.Fsync = func(<-chan struct{}, func() error) error {
			if hang {
				<-hanging
			}
			return nil
		}
		j, err := Open(cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = j.Close() }()
		appendAll(t, j, 1, 2*testSegment+1)
		ref := j.Sealed()[0]
		good, err := os.ReadFile(j.path(1))
		if err != nil {
			t.Fatal(err)
		}
		logtest.DamageAt(t, j.path(1), 100)
		if err := j.VerifySegment(ref); err == nil {
			t.Fatal("damage is not found")
		}
		hang = true
		installed, appended := make(chan error, 1), make(chan error, 1)
		go func() { installed <- j.InstallSegment(ref, bytes.NewReader(good)) }()
		synctest.Wait()
		go func() { appended <- j.Append(records(2*testSegment+2, 2*testSegment+4)) }()
		select {
		case err := <-appended:
			if err != nil {
				t.Error(err)
			}
		case <-time.After(time.Minute): // virtual time
			t.Error("an append waits for the disk")
		}
		if len(installed) > 0 {
			t.Error("installed before it was durable")
		}
		close(hanging)
		if err := <-installed; err != nil || len(j.Damaged()) > 0 {
			t.Errorf("installed: %v, damaged %v", err, j.Damaged())
		}
	})
}

// TestJournal_SetAside: whatever file of a journal is damaged, it opens, and what a
// snapshot names brings it back with no more fetched than what was damaged.
func TestJournal_SetAside(t *testing.T) {
	const last = 6*testSegment + 3
	peer := openJournalTest(t, t.TempDir())
	appendAll(t, peer, 1, last)
	refs, tail, err := peer.At(5*testSegment + 2)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name    string
		at      int
		fetched int
	}{
		{segmentName(1), 3, 1},
		{segmentName(testSegment + 1), -5, 1},
		{segmentName(4*testSegment + 1), 100, 1},
		{segmentName(5*testSegment + 1), 100, 0}, // the snapshot ends in it
		{segmentName(6*testSegment + 1), 40, 0},  // not sealed
		{markName, 10, 0},
	} {
		t.Run(fmt.Sprint(c.name, " at ", c.at), func(t *testing.T) {
			dir := t.TempDir()
			j := openJournalTest(t, dir)
			appendAll(t, j, 1, last)
			if err := j.Close(); err != nil {
				t.Fatal(err)
			}
			logtest.DamageAt(t, filepath.Join(dir, c.name), c.at)
			cfg := journalConfig(dir)
			if _, err := Open(cfg); err == nil {
				t.Fatal("opened as if nothing were wrong")
			}
			cfg.SetAside = true
			for range 2 { // a crash before the journal is complete
				if j, err = Open(cfg); err != nil {
					t.Fatal(err)
				}
				j.Abandon(0)
			}
			if j, err = Open(cfg); err != nil {
				t.Fatal(err)
			}
			defer func() { _ = j.Close() }()
			missing, err := j.Missing(refs)
			if err != nil || len(missing) != c.fetched {
				t.Errorf("Missing = %v, %v", missing, err)
			}
			for _, ref := range missing {
				r, err := peer.OpenSegment(ref)
				if err == nil {
					err = errors.Join(j.InstallSegment(ref, r), r.Close())
				}
				if err != nil {
					t.Fatal(err)
				}
			}
			if err := j.ResetTo(refs, tail); err != nil {
				t.Fatal(err)
			}
			appendAll(t, j, 5*testSegment+3, last) // the log's replay
			checkJournal(t, j, last)
			if err := j.Close(); err != nil {
				t.Fatal(err)
			}
			checkJournal(t, openJournalTest(t, dir), last)
		})
	}
}

// TestJournal_DamageIsNoDivergence: whatever of an old segment rots, neither the log's
// replay nor a snapshot whose tail lies there takes it for another history.
func TestJournal_DamageIsNoDivergence(t *testing.T) {
	const last, at = 5*testSegment + 3, testSegment + 4
	dir, all := t.TempDir(), records(1, last)
	j := openJournalTest(t, dir)
	appendAll(t, j, 1, last)
	refs, tail, err := j.At(at)
	if err != nil {
		t.Fatal(err)
	}
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, segmentName(testSegment+1))
	good, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	check := func(what string, rot func(b []byte)) {
		t.Helper()
		bad := slices.Clone(good)
		rot(bad)
		logtest.Replace(t, path, bad)
		cfg := journalConfig(dir)
		cfg.VerifySegments, cfg.SetAside = 2, true
		j, err := Open(cfg)
		if err != nil {
			t.Fatalf("%s: %v", what, err)
		}
		replays := [][]Record{all[at : at+1], all}
		if end, _ := j.Last(); end < last {
			replays = replays[1:] // found by Open, which ended the journal there
		}
		for _, recs := range replays {
			if err := j.Append(recs); err != nil {
				t.Errorf("%s: replay of %d: %v", what, len(recs), err)
			}
		}
		if err := j.ResetTo(refs, tail); err != nil {
			t.Fatalf("%s: reset: %v", what, err)
		}
		appendAll(t, j, at+1, last)
		checkJournal(t, j, last)
		if err := j.Close(); err != nil {
			t.Fatal(err)
		}
	}
	index := len(good) - trailerSize - int(j.shape.indexSize())
	for i := range good {
		if i%7 == 0 || i >= index && i < len(good)-trailerSize { // of the rest a sample will do
			check(fmt.Sprint("byte ", i), func(b []byte) { b[i] ^= 1 })
		}
	}
	for i := range testSegment - 1 {
		check(fmt.Sprint("offset ", i), func(b []byte) {
			offsets := b[index+frameHeader:]
			copy(offsets[8*i:8*i+8], offsets[8*i+8:])
		})
	}
}

// TestJournal_StaleStaged: segments that were set aside wait for a reset. Those that the
// log's replay has written again before it stay as they are.
func TestJournal_StaleStaged(t *testing.T) {
	const last = 6*testSegment + 3
	peer := openJournalTest(t, t.TempDir())
	appendAll(t, peer, 1, 8*testSegment+1)
	dir := t.TempDir()
	j := openJournalTest(t, dir)
	appendAll(t, j, 1, last)
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	logtest.DamageAt(t, filepath.Join(dir, segmentName(4*testSegment+1)), 100)
	cfg := journalConfig(dir)
	cfg.SetAside = true
	j, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = j.Close() }()
	appendAll(t, j, 4*testSegment+1, 7*testSegment+1) // the log's replay
	if err := install(t, peer, j, 8*testSegment+1); err != nil {
		t.Fatal(err)
	}
	checkJournal(t, j, 8*testSegment+1)
}

// TestJournal_SetAsideUnsynced: a segment that no Sync has covered may be on the disk or
// not. Behind a damaged one it does not wait for a reset, which would vouch for it.
func TestJournal_SetAsideUnsynced(t *testing.T) {
	const last = 6*testSegment + 3
	dir := t.TempDir()
	j := openJournalTest(t, dir)
	appendAll(t, j, 1, 3*testSegment+2)
	if err := j.Sync(); err != nil {
		t.Fatal(err)
	}
	appendAll(t, j, 3*testSegment+3, last)
	refs := j.Sealed()
	j.Abandon(-1) // the process is killed; the kernel shows all that it wrote
	logtest.DamageAt(t, filepath.Join(dir, segmentName(testSegment+1)), 100)
	cfg := journalConfig(dir)
	cfg.SetAside = true
	j, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = j.Close() }()
	want := append([]SegmentRef{refs[1]}, refs[3:]...)
	if missing, err := j.Missing(refs); err != nil || !slices.Equal(missing, want) {
		t.Errorf("Missing = %v, %v\nwant %v", missing, err, want)
	}
}

// TestJournal_ResetOnFullDisk: a reset waits for room, as an append does.
func TestJournal_ResetOnFullDisk(t *testing.T) {
	const last, at = 2*testSegment + 3, testSegment + 2
	for _, full := range []int{1, 5} { // the plan, and the records behind the last sealed segment
		synctest.Test(t, func(t *testing.T) {
			cfg := journalConfig(t.TempDir())
			left := 0 // syncs until the disk has no room
			cfg.Fsync = func(<-chan struct{}, func() error) error {
				if left--; left == 0 {
					return syscall.ENOSPC
				}
				return nil
			}
			j, err := Open(cfg)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = j.Close() }()
			appendAll(t, j, 1, last)
			refs, tail, err := j.At(at)
			if err == nil {
				err = j.Sync()
			}
			if err != nil {
				t.Fatal(err)
			}
			left = full
			if err := j.ResetTo(refs, tail); err != nil || left > 0 {
				t.Fatalf("no room at sync %d, %d left: %v", full, left, err)
			}
			checkJournal(t, j, at)
		})
	}
}

// TestJournal_AtOfDamage: a snapshot gets whole records or none: raft cuts the log behind
// it, and no replica could be restored from damaged ones.
func TestJournal_AtOfDamage(t *testing.T) {
	const last = 2*testSegment + 5
	for _, first := range []uint64{testSegment + 1, 2*testSegment + 1} { // sealed, and not yet
		dir := t.TempDir()
		cfg := journalConfig(dir)
		heard := 0
		cfg.OnDamage = func(SegmentRef) { heard++ }
		j, err := Open(cfg)
		if err != nil {
			t.Fatal(err)
		}
		appendAll(t, j, 1, last)
		_, offset, err := j.shape.record(frameAt(t, j, first))
		if err != nil {
			t.Fatal(err)
		}
		logtest.DamageAt(t, filepath.Join(dir, segmentName(first)), segmentHeader+offset+30) // in the second record
		var damage *disk.DamageError
		if _, _, err := j.At(first + 3); !errors.As(err, &damage) || damage.Index != first+1 {
			t.Errorf("At(%d) = %v", first+3, err)
		}
		if sealed := first < 2*testSegment; sealed != (heard == 1) || sealed != (len(j.Damaged()) == 1) {
			t.Errorf("from %d: heard %d times, damaged %v", first, heard, j.Damaged())
		}
		if err := j.Close(); err != nil {
			t.Error(err)
		}
	}
}

func frameAt(t *testing.T, j *Journal, seq uint64) []byte {
	t.Helper()
	b, err := j.reader.frameOf(seq)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// A reset takes segments away or puts others in their place while somebody reads them.
// That is no damage; what is damaged besides is still told.
func TestJournal_ResetIsNoDamage(t *testing.T) {
	const last = 5 * testSegment
	peer := openJournalTest(t, t.TempDir())
	appendAll(t, peer, 1, last)
	dir := t.TempDir()
	cfg := journalConfig(dir)
	var heard []SegmentRef
	cfg.OnDamage = func(ref SegmentRef) { heard = append(heard, ref) }
	var j *Journal
	looks, resetting := 0, false
	skip := cfg.Fsync
	cfg.Fsync = func(abandoned <-chan struct{}, sync func() error) error {
		if resetting {
			looks++
			for _, ref := range j.Sealed() {
				_ = j.VerifySegment(ref)
			}
		}
		return skip(abandoned, sync)
	}
	j, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = j.Close() }()
	appendAll(t, j, 1, last)
	logtest.DamageAt(t, j.path(testSegment+1), 100)
	bad := j.Sealed()[1]
	refs, tail, err := peer.At(3*testSegment + 2)
	if err != nil {
		t.Fatal(err)
	}
	resetting = true
	err = j.ResetTo(refs, tail)
	resetting = false
	if err != nil || looks == 0 {
		t.Fatalf("%v after %d looks", err, looks)
	}
	if len(heard) != 1 || heard[0] != bad || !slices.Equal(j.Damaged(), heard) {
		t.Errorf("called damaged are %v", heard)
	}
}
