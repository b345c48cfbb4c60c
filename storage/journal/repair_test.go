package journal

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"iter"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/storage/internal/disk"
	"github.com/edgereel/edgereel/storage/internal/logtest"
	"github.com/edgereel/edgereel/storage/memfs"
)

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// peerSource is a SegmentSource with at most one other replica.
type peerSource struct {
	peer      *Journal
	lacks     Ranges
	requested []uint64
}

func (p *peerSource) Segment(_ context.Context, ref SegmentRef) (io.ReadCloser, error) {
	p.requested = append(p.requested, ref.First)
	if p.peer == nil || p.lacks.Contains(ref.First) {
		return nil, ErrNotFound
	}
	return p.peer.OpenSegment(ref)
}

func (p *peerSource) Index(_ context.Context, request []byte) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		if p.peer != nil {
			yield(p.peer.ServeIndex(request))
		}
	}
}

// repair runs Repair for a minute of virtual time.
func repair(j *Journal, source SegmentSource) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	return j.Repair(ctx, source)
}

// memoryArchive counts its calls, and can make them hang.
type memoryArchive struct {
	files map[string][]byte
	calls atomic.Int64
	hangs bool
}

type memorySegment struct{ *bytes.Reader }

func (memorySegment) Close() error           { return nil }
func (m memorySegment) Size() (int64, error) { return m.Reader.Size(), nil }

func (*memoryArchive) String() string { return "memory" }

func (a *memoryArchive) Available(ctx context.Context, _ bool) error {
	if a.calls.Add(1); a.hangs {
		<-ctx.Done()
	}
	return ctx.Err()
}

func (a *memoryArchive) Put(ctx context.Context, ref SegmentRef, data []byte) error {
	a.files[ref.ArchiveName()] = data
	return a.Available(ctx, true)
}

func (a *memoryArchive) Open(ctx context.Context, ref SegmentRef) (ArchivedSegment, error) {
	if data, ok := a.files[ref.ArchiveName()]; ok {
		return memorySegment{bytes.NewReader(data)}, a.Available(ctx, true)
	}
	return nil, fs.ErrNotExist
}

func (a *memoryArchive) List(ctx context.Context, dir string) (names []string, err error) {
	for name := range a.files {
		if strings.HasPrefix(name, dir) {
			names = append(names, path.Base(name))
		}
	}
	return names, a.Available(ctx, true)
}

func memoryConfig(archive SegmentArchive) Config {
	return Config{Dir: "memory", FS: memfs.New(), Shard: 3, SegmentRecords: testSegment, ArchiveStore: archive}
}

func openWith(t *testing.T, cfg Config, last uint64) *Journal {
	t.Helper()
	j, err := Open(cfg)
	noError(t, err)
	t.Cleanup(func() { j.Abandon(-1) })
	appendAll(t, j, 1, last)
	return j
}

// restoreFrom installs a snapshot that lists no segments.
func restoreFrom(t *testing.T, j, peer *Journal, seq uint64) {
	t.Helper()
	tail, err := peer.TailAt(seq)
	noError(t, err)
	noError(t, j.Restore(nil, tail))
}

func TestJournal_RepairPassesLostSegments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const last = 60 * testSegment
		lost := Range{10*testSegment + 1, 50 * testSegment}
		source := &peerSource{peer: openWith(t, memoryConfig(nil), last), lacks: Ranges{lost}}
		var writeOffs []WriteOff
		cfg, room := memoryConfig(nil), errors.New("the disk is full")
		cfg.WriteOffs, cfg.Room = func() []WriteOff { return writeOffs }, func(int64) error { return room }
		j := openWith(t, cfg, testSegment+2)
		restoreFrom(t, j, source.peer, last)
		appendAll(t, j, 1, last+2)
		if noError(t, repair(j, source)); len(source.requested) > 0 {
			t.Fatalf("downloaded %v onto a full disk", source.requested)
		}
		room = nil
		noError(t, repair(j, source))
		if order := source.requested[:59]; !slices.IsSortedFunc(order, func(a, b uint64) int { return int(b) - int(a) }) {
			t.Errorf("not newest first: %v", order)
		}
		noError(t, j.Close())
		j = openWith(t, cfg, 0)
		noError(t, j.ConfirmLost(t.Context(), lost))
		newest, _ := j.SegmentAt(lost.Last - testSegment + 1)
		// The first digest stands for a write-off from before a restore to an earlier time.
		for _, digest := range [][32]byte{{1}, newest.Digest} {
			writeOffs = []WriteOff{{lost, digest}}
			var missing *MissingError
			if _, err := j.Get(lost.First + 1); !errors.As(err, &missing) || *missing != (MissingError{Shard: 3, Range: lost, WrittenOff: digest == newest.Digest}) {
				t.Errorf("reading a lost record: %v", err)
			}
		}
		source.requested = nil
		if noError(t, repair(j, source)); len(source.requested) > 45 {
			t.Errorf("%d requests for 40 written-off segments", len(source.requested))
		}
		source.lacks = nil
		noError(t, repair(j, source))
		checkJournal(t, j, last+2)
	})
}

func TestJournal_RepairRejectsAnotherHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const last = 4 * testSegment
		forged := records(1, last)
		forged[0].Leaf[0]++
		for i := 1; i < last; i++ {
			forged[i].Prev = forged[i-1].Hash()
		}
		good, diverged, j := openWith(t, memoryConfig(nil), last), openWith(t, memoryConfig(nil), 0), openWith(t, memoryConfig(nil), 0)
		noError(t, diverged.Append(forged))
		restoreFrom(t, j, good, last)
		if noError(t, repair(j, &peerSource{peer: diverged})); len(j.Sealed()) > 0 {
			t.Errorf("took %v from a diverged peer", j.Sealed())
		}
		noError(t, diverged.Truncate(testSegment))
		restoreFrom(t, diverged, good, last)
		if err := repair(diverged, &peerSource{peer: good}); !isDivergence(err) {
			t.Errorf("the old records of a diverged replica: %v", err)
		}
	})
}

// A replica without peers identifies archived segments by the hash chain.
func TestJournal_RepairFromArchiveAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const last = 5 * testSegment
		archive := &memoryArchive{files: map[string][]byte{}}
		old, j := openWith(t, memoryConfig(archive), last), openWith(t, memoryConfig(archive), 0)
		archiveSome(t, old, 5)
		lost := old.Sealed()[2]
		delete(archive.files, lost.ArchiveName())
		restoreFrom(t, j, old, last)
		if j.ConfirmLost(t.Context(), Range{1, testSegment}) == nil {
			t.Error("an archived segment is confirmed as lost")
		}
		if noError(t, repair(j, &peerSource{})); !slices.Equal(j.Unavailable(), Ranges{lost.span()}) || j.Bytes() > 0 {
			t.Errorf("%v are unavailable, and %d bytes are local", j.Unavailable(), j.Bytes())
		}
	})
}

func TestJournal_LostLocalSegmentDoesNotStopArchiving(t *testing.T) {
	dir, archive := t.TempDir(), t.TempDir()
	j := openArchiving(t, dir, archive)
	appendAll(t, j, 1, 4*testSegment)
	refs := j.Sealed()
	logtest.DamageAt(t, j.path(1), 100)
	if err := j.Archive(refs[0]); !disk.IsDamage(err) {
		t.Fatalf("archiving a corrupt segment: %v", err)
	}
	archiveSome(t, j, 3)
	noError(t, os.Remove(j.archivePath(refs[2])))
	for i := range 3 { // the scrub continues after each restart
		if err := j.ScrubArchive(t.Context()); (err != nil) != (i == 1) {
			t.Errorf("scrub %d: %v", i, err)
		}
		noError(t, j.Close())
		j = openArchiving(t, dir, archive)
	}
	if !slices.Equal(j.Unavailable(), Ranges{refs[0].span(), refs[2].span()}) {
		t.Errorf("%v are unavailable", j.Unavailable())
	}
}

func TestJournal_RepairAfterDamageAtStartup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const last = 6*testSegment + 1
		dir, archive, source := t.TempDir(), t.TempDir(), &peerSource{peer: openWith(t, memoryConfig(nil), last)}
		j := openArchiving(t, dir, archive)
		appendAll(t, j, 1, last)
		archiveSome(t, j, 1)
		noError(t, j.Close())
		logtest.DamageAt(t, filepath.Join(dir, inventoryName), 5)
		logtest.DamageAt(t, j.path(testSegment+1), -5)
		logtest.DamageAt(t, j.path(3*testSegment+1), 100)
		j = openArchiving(t, dir, archive)
		restoreFrom(t, j, source.peer, last)
		if noError(t, repair(j, source)); len(source.requested) != 2 || len(filesOf(t, dir, "damaged/*")) > 0 {
			t.Errorf("downloaded %v, and kept %v", source.requested, filesOf(t, dir, "damaged/*"))
		}
		checkJournal(t, j, last)
	})
}

func TestJournal_HangingArchiveBlocksNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		archive := &memoryArchive{files: map[string][]byte{}}
		cfg := memoryConfig(archive)
		j, peer := openWith(t, cfg, 3*testSegment), openWith(t, memoryConfig(nil), 9*testSegment)
		archiveSome(t, j, 1)
		archive.hangs = true
		began, results := time.Now(), make(chan error, 3)
		go func() { results <- j.Archive(j.Sealed()[1]) }()
		go func() { results <- j.ConfirmLost(t.Context(), Range{1, testSegment}) }()
		go func() { _, err := j.Get(1); results <- err }()
		synctest.Wait()
		restoreFrom(t, j, peer, 2)
		appendAll(t, j, 1, 4*testSegment)
		restoreFrom(t, j, peer, 8*testSegment+1)
		_, err := j.Tail()
		noError(t, errors.Join(err, j.Close()))
		for range cap(results) {
			if err := <-results; !errors.Is(err, ErrArchived) {
				t.Errorf("a cancelled call returned %v", err)
			}
		}
		if reopened := openWith(t, cfg, 9*testSegment); time.Since(began) > 0 || len(reopened.Damaged()) > 0 {
			t.Errorf("waited %s, and %v are marked as damaged", time.Since(began), reopened.Damaged())
		}
	})
}

// The disk fails at each step of a restore and the repair after it, and loses unsynced data.
func TestJournal_PowerLossDuringRepair(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const had, last = 2*testSegment + 3, 5*testSegment + 2
		source := &peerSource{peer: openWith(t, memoryConfig(nil), last)}
		refs, tail, err := source.peer.At(last)
		noError(t, err)
		const variants = 8
		for run, undisturbed := 0, 0; undisturbed < variants; run++ {
			files, cfg := memfs.New(), memoryConfig(&memoryArchive{files: map[string][]byte{}})
			cfg.FS = files
			j, listed := openWith(t, cfg, had), refs[:run%2*len(refs)]
			archiveSome(t, j, run/2%2)
			noError(t, j.Sync())
			left := run / variants
			files.SetFault(func(string, string) (fail, persisted bool) { left--; return left < 0, left == -1 && run/4%2 == 0 })
			if j.Restore(listed, tail) == nil {
				noError(t, repair(j, source))
				_ = j.Archive(refs[3])
			}
			if undisturbed++; left < 0 {
				undisturbed = 0
			}
			cfg.FS = files.Crash(rand.New(rand.NewPCG(uint64(run), 1)))
			j = openWith(t, cfg, 0)
			if seq, _ := j.Last(); seq != had && seq != last || len(j.Unavailable().upTo(2*testSegment)) > 0 {
				t.Fatalf("run %d: the journal ends at %d and lacks %v", run, seq, j.Unavailable())
			}
			noError(t, errors.Join(j.Restore(listed, tail), repair(j, source)))
			checkJournal(t, j, last)
		}
	})
}

// countingTree counts the bytes that are read and written.
type countingTree struct {
	disk.Tree
	bytes, opens int
}

type countingFile struct {
	disk.File
	tree *countingTree
}

func (c *countingTree) Open(name string, create bool) (disk.File, error) {
	c.opens++
	f, err := c.Tree.Open(name, create)
	return countingFile{f, c}, err
}

func (f countingFile) ReadAt(b []byte, at int64) (int, error) {
	f.tree.bytes += len(b)
	return f.File.ReadAt(b, at)
}

func (f countingFile) WriteAt(b []byte, at int64) (int, error) {
	f.tree.bytes += len(b)
	return f.File.WriteAt(b, at)
}

func TestJournal_CostIsIndependentOfArchivedHistory(t *testing.T) {
	type cost struct{ snapshotBytes, installBytes, startBytes, itemsInMemory int }
	measure := func(segments uint64) (c cost) {
		synctest.Test(t, func(t *testing.T) {
			archive := &memoryArchive{files: map[string][]byte{}}
			cfg := memoryConfig(archive)
			cfg.SegmentRecords = 1
			peer := openWith(t, cfg, segments)
			for _, ref := range peer.Sealed() {
				data, err := peer.files.readFile(segmentName(ref.First))
				noError(t, err)
				archive.files[ref.ArchiveName()] = data
			}
			files, source := &countingTree{Tree: memfs.New()}, &peerSource{peer: peer}
			cfg.FS = files
			j := openWith(t, cfg, 0)
			restoreFrom(t, j, peer, segments)
			c.installBytes = files.bytes
			noError(t, errors.Join(repair(j, source), j.Close()))
			if calls := archive.calls.Swap(0); len(source.requested) > 0 || calls > int64(segments/indexPage+1) {
				t.Errorf("joining took %d downloads and %d calls to the archive", len(source.requested), calls)
			}

			files.bytes = 0
			j = openWith(t, cfg, 0)
			tail, err := j.Tail()
			noError(t, errors.Join(err, j.Restore(nil, tail), j.VerifyLocal(t.Context(), context.Context.Err), repair(j, source)))
			c.snapshotBytes, c.startBytes, c.itemsInMemory = len(tail), files.bytes, cap(j.table.sealed)+len(j.table.local)+len(j.table.unarchived)
			if calls := archive.calls.Load(); calls > 0 {
				t.Errorf("starting took %d calls to the archive", calls)
			}
			noError(t, j.Verify(t.Context(), context.Context.Err))
		})
		return c
	}
	small, large := measure(1100), measure(4400)
	if t.Logf("%+v", large); small != large || small.startBytes == 0 {
		t.Errorf("1,100 segments cost %+v, and 4,400 cost %+v", small, large)
	}
}

// The peer with the copy may be unreachable during the first attempt.
func TestJournal_RepairRetriesWrittenOffSegments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const last = 2 * testSegment
		peer, cfg := openWith(t, memoryConfig(nil), last), memoryConfig(nil)
		lost, began := peer.Sealed()[0], time.Now()
		source := &peerSource{peer: peer, lacks: Ranges{lost.span()}}
		cfg.WriteOffs = func() []WriteOff { return []WriteOff{{lost.span(), lost.Digest}} }
		cfg.Room = func(int64) error { // called before each download
			if time.Since(began) > time.Minute {
				source.lacks = nil
			}
			return nil
		}
		j := openWith(t, cfg, 0)
		restoreFrom(t, j, peer, last)
		ctx, cancel := context.WithTimeout(t.Context(), 11*time.Minute)
		defer cancel()
		noError(t, j.Repair(ctx, source))
		checkJournal(t, j, last)
	})
}
