package journal

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/storage/internal/logtest"
)

func openArchiving(t *testing.T, dir, archive string) *Journal {
	t.Helper()
	cfg := journalConfig(dir)
	cfg.Archive, cfg.SetAside = archive, true
	j, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = j.Close() })
	return j
}

func archiveSome(t *testing.T, j *Journal, n int) {
	t.Helper()
	for range n {
		ref, ok := j.FirstHere()
		if !ok {
			t.Fatal("no segment is left to archive")
		}
		if err := j.Archive(ref); err != nil {
			t.Fatal(err)
		}
	}
}

func filesOf(t *testing.T, dir, pattern string) []string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(dir, pattern))
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// A journal reads on through its archive, before and after a start. Without the archive
// it opens and goes on, and says where the old records are.
func TestJournal_Archive(t *testing.T) {
	const last = 5*testSegment + 3
	dir, archive := t.TempDir(), filepath.Join(t.TempDir(), "3")
	j := openArchiving(t, dir, archive)
	appendAll(t, j, 1, last)
	before := j.Bytes()
	archiveSome(t, j, 2)
	checkJournal(t, j, last)
	if here := filesOf(t, dir, "*.seg"); len(here) != 4 || j.Bytes() >= before {
		t.Errorf("%v are left, %d bytes of %d", here, j.Bytes(), before)
	}
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	j = openArchiving(t, dir, archive)
	checkJournal(t, j, last)
	archiveSome(t, j, 1)
	appendAll(t, j, 1, last+1) // as a log does that is read again
	checkJournal(t, j, last+1)
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}

	j = openJournalTest(t, dir)
	if _, err := j.Get(1); !errors.Is(err, ErrArchived) || !strings.Contains(err.Error(), archive) {
		t.Errorf("an archived record: %v", err)
	}
	if r, err := j.Get(3*testSegment + 1); err != nil || r.Seq != 3*testSegment+1 {
		t.Errorf("a record that is here: %v", err)
	}
	if bad := j.Damaged(); len(bad) > 0 {
		t.Errorf("what is archived is called damaged: %v", bad)
	}
	appendAll(t, j, 1, last+testSegment)
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	checkJournal(t, openArchiving(t, dir, archive), last+testSegment)
}

// Nothing goes from here before the archive has it: not while it is away, nor when a sync
// there fails. A crash at any place in between loses nothing.
func TestJournal_ArchiveFails(t *testing.T) {
	dir, disk := t.TempDir(), t.TempDir()
	archive := filepath.Join(disk, "mount", "3")
	cfg := journalConfig(dir)
	cfg.Archive = archive
	allowed := 1 << 20
	cfg.Fsync = func(_ <-chan struct{}, sync func() error) error {
		if allowed--; allowed < 0 {
			return errors.New("no sync")
		}
		return sync()
	}
	open := func() *Journal {
		t.Helper()
		j, err := Open(cfg)
		if err != nil {
			t.Fatal(err)
		}
		return j
	}
	j := open()
	appendAll(t, j, 1, 3*testSegment)
	if err := j.Sync(); err != nil {
		t.Fatal(err)
	}
	ref, _ := j.FirstHere()
	if err := j.Archive(ref); !errors.Is(err, ErrArchived) {
		t.Errorf("an archive that is not mounted: %v", err)
	}
	if err := os.Mkdir(filepath.Dir(archive), 0o700); err != nil {
		t.Fatal(err)
	}
	for syncs := 0; ; syncs++ {
		allowed = syncs
		err := j.Archive(ref)
		allowed = 1 << 20
		j.Abandon(-1)
		j = open()
		checkJournal(t, j, 3*testSegment)
		if err == nil {
			break
		}
		if syncs > 20 {
			t.Fatal(err)
		}
		if next, _ := j.FirstHere(); next != ref { // only its answer failed
			break
		}
	}
	if left := filesOf(t, filepath.Dir(archive), ".incoming-*"); len(left) > 0 {
		t.Errorf("left in the archive: %v", left)
	}
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
}

// A byte that turns in the archive, or in the index of it, is mended.
func TestJournal_ArchiveDamaged(t *testing.T) {
	const last = 4 * testSegment
	dir, archive := t.TempDir(), filepath.Join(t.TempDir(), "3")
	peer, j := openJournalTest(t, t.TempDir()), openArchiving(t, dir, archive)
	appendAll(t, peer, 1, last)
	appendAll(t, j, 1, last)
	archiveSome(t, j, 3)
	logtest.DamageAt(t, filesOf(t, archive, "*/*.seg")[1], 200)
	if err := j.VerifySegment(j.Sealed()[1]); err == nil {
		t.Fatal("the damage was not found")
	}
	for _, ref := range j.Damaged() {
		r, err := peer.OpenSegment(ref)
		if err == nil {
			err = errors.Join(j.InstallSegment(ref, r), r.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	checkJournal(t, j, last)
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	index, err := os.ReadFile(filepath.Join(dir, archivedName))
	if err != nil {
		t.Fatal(err)
	}
	for at := range index {
		for _, name := range []string{archivedName, archivedCopy} {
			logtest.DamageAt(t, filepath.Join(dir, name), at)
			j := openArchiving(t, dir, archive)
			if first, _ := j.FirstHere(); first.First != 3*testSegment+1 {
				t.Fatalf("byte %d of %s: the journal begins at %d here", at, name, first.First)
			}
			if err := j.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// A replica that joins fetches only what the archive lacks, and a snapshot from before
// the last segments were archived still takes the journal back.
func TestJournal_InstallBehindArchive(t *testing.T) {
	const last = 6*testSegment + 2
	archive := filepath.Join(t.TempDir(), "3")
	old := openArchiving(t, t.TempDir(), archive)
	appendAll(t, old, 1, last)
	archiveSome(t, old, 4)
	refs, tail, err := old.At(last)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	j := openArchiving(t, dir, archive)
	missing, err := j.Missing(refs)
	if err != nil || len(missing) != 2 || missing[0] != refs[4] {
		t.Fatalf("missing are %v, %v", missing, err)
	}
	if err := install(t, old, j, last); err != nil {
		t.Fatal(err)
	}
	checkJournal(t, j, last)
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	j = openArchiving(t, dir, archive)
	checkJournal(t, j, last)
	if err := j.ResetTo(refs, tail); err != nil {
		t.Fatal(err)
	}
	refs, tail, err = old.At(3*testSegment + 1)
	if err != nil {
		t.Fatal(err)
	}
	if err := j.ResetTo(refs, tail); err != nil {
		t.Fatal(err)
	}
	checkJournal(t, j, 3*testSegment+1)
	appendAll(t, j, 1, last)
	checkJournal(t, j, last)
}

// TestJournal_InstallArchived: what the archive has is not fetched again.
func TestJournal_InstallArchived(t *testing.T) { installArchived(t, 300) }

// BenchmarkJournal_Install installs the journal of a replica that was away. A month of 1,000
// operations a second is some 630,000 segments; a fiftieth of them, and twice that, must
// take as long for each segment.
func BenchmarkJournal_Install(b *testing.B) {
	for _, segments := range []uint64{12_600, 25_200} {
		b.Run(fmt.Sprint(segments), func(b *testing.B) {
			var took time.Duration
			for range b.N {
				took += installArchived(b, segments)
			}
			b.ReportMetric(float64(took.Microseconds())/float64(b.N)/float64(segments), "us/segment")
		})
	}
}

// installArchived gives an empty journal one whose segments are all in the archive, and
// says how long that took.
func installArchived(t testing.TB, segments uint64) time.Duration {
	t.Helper()
	archive := filepath.Join(t.TempDir(), "3")
	cfg := journalConfig(t.TempDir())
	cfg.SegmentRecords, cfg.Archive = 1, archive
	old, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer old.Close()
	if err := old.Append(records(1, segments)); err != nil {
		t.Fatal(err)
	}
	refs, tail, err := old.At(segments)
	if err != nil {
		t.Fatal(err)
	}
	for _, ref := range refs { // as if all were archived
		path := old.archivePath(ref)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.Link(old.path(ref.First), path)); err != nil {
			t.Fatal(err)
		}
	}
	cfg.Dir = t.TempDir()
	j, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	began := time.Now()
	if missing, err := j.Missing(refs); err != nil || len(missing) > 0 {
		t.Fatalf("%d segments are missing, %v", len(missing), err)
	}
	if err := j.ResetTo(refs, tail); err != nil {
		t.Fatal(err)
	}
	took := time.Since(began)
	if seq, _ := j.Last(); seq != segments {
		t.Errorf("the journal ends at %d", seq)
	}
	return took
}
