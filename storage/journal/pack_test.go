package journal

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/storage/internal/disk"
	"github.com/edgereel/edgereel/storage/memfs"
	"github.com/edgereel/edgereel/testkit/tier"
)

// testPack is the number of records in a pack of test segments.
const testPack = PackSegments * testSegment

// ledgerRecords is like records, but all leaves except every fifth follow the ledger's formula.
func ledgerRecords(last uint64) []Record {
	recs := records(1, last)
	for i := range recs {
		if i > 0 {
			recs[i].Prev = recs[i-1].Hash()
		}
		if recs[i].Epoch += uint32(i / 100); i%5 != 0 {
			recs[i].Leaf = usualLeaf(&recs[i])
		}
	}
	return recs
}

func packAll(t *testing.T, j *Journal) (packs int) {
	t.Helper()
	for ; ; packs++ {
		packed, err := j.Pack(t.Context())
		if noError(t, err); !packed {
			return packs
		}
	}
}

func namesIn(files disk.Tree, suffix string) []string {
	names, _ := files.List()
	slices.Sort(names)
	return slices.DeleteFunc(names, func(name string) bool { return !strings.HasSuffix(name, suffix) })
}

// checkRecords is a quicker checkJournal for any chain.
func checkRecords(t *testing.T, j *Journal, want []Record) {
	t.Helper()
	var got []Record
	noError(t, j.Scan(1, 1<<40, func(r Record) error { got = append(got, r); return nil }))
	if !slices.EqualFunc(got, want, sameRecord) {
		t.Fatalf("the %d records differ from the %d that were appended", len(got), len(want))
	}
	if gaps := j.Unavailable(); len(gaps) > 0 {
		t.Fatalf("sequences %s are unavailable", gaps)
	}
}

// checkBytes compares Bytes with the files.
func checkBytes(t *testing.T, j *Journal, files *memfs.FS) {
	t.Helper()
	var total int64
	for _, name := range slices.Concat(namesIn(files, ".seg"), namesIn(files, packSuffix)) {
		total += int64(len(files.Bytes(name)))
	}
	if j.Bytes() != total {
		t.Errorf("the journal reports %d bytes, and its files have %d", j.Bytes(), total)
	}
}

func TestJournal_PackReproducesSegments(t *testing.T) {
	const segment = blockRecords + 44 // the second block is partial
	chain, files := ledgerRecords(PackSegments*segment+5), memfs.New()
	counted := &countingTree{Tree: files}
	cfg := memoryConfig(nil)
	cfg.FS, cfg.SegmentRecords = files, segment
	j := openWith(t, cfg, 0)
	noError(t, j.Append(chain))
	originals, refs := files.Clone(), j.Sealed()
	if packs := packAll(t, j); packs != 1 || len(namesIn(files, ".seg")) != 1 {
		t.Fatalf("%d packs, and the files %q", packs, namesIn(files, ""))
	}
	checkBytes(t, j, files)
	noError(t, j.Close())

	cfg.FS = counted
	j = openWith(t, cfg, 0)
	checkBytes(t, j, files)
	checkRecords(t, j, chain)
	noError(t, j.Append(chain)) // a replay of the log
	for _, ref := range refs {
		r, err := j.OpenSegment(ref)
		noError(t, err)
		got, err := io.ReadAll(r)
		if noError(t, errors.Join(err, r.Close())); !bytes.Equal(got, originals.Bytes(segmentName(ref.First))) {
			t.Fatalf("the segment at %d has other bytes than its original", ref.First)
		}
	}
	sizes := j.reader.directories.get(j.shape.packOf(1)).sizes
	for _, seq := range []uint64{1, blockRecords, blockRecords + 1, segment, segment + 1, PackSegments * segment} {
		counted.bytes = 0
		r, err := j.Get(seq)
		if noError(t, err); !sameRecord(r, chain[seq-1]) {
			t.Errorf("record %d is %+v", seq, r)
		}
		if limit := sizes[j.shape.partOf(seq)] + 8*archivedItem; counted.bytes > limit {
			t.Errorf("record %d cost %d bytes, but its block and index items have %d", seq, counted.bytes, limit)
		}
		clear(r.Result) // must not reach the cache
	}
	checkRecords(t, j, chain)
}

func TestJournal_StartOpensNoPack(t *testing.T) {
	measure := func(packs uint64) countingTree {
		cfg := memoryConfig(nil)
		cfg.SegmentRecords, cfg.VerifySegments = 1, 2
		j := openWith(t, cfg, packs*PackSegments+3)
		packAll(t, j)
		noError(t, j.Close())
		files := &countingTree{Tree: cfg.FS}
		cfg.FS = files
		j = openWith(t, cfg, 0)
		tail, err := j.Tail()
		noError(t, errors.Join(err, j.Restore(nil, tail)))
		return *files
	}
	small, large := measure(1), measure(10)
	t.Logf("1 pack: %d opens, %d bytes; 10 packs: %d opens, %d bytes", small.opens, small.bytes, large.opens, large.bytes)
	if large.opens != small.opens || 10*large.bytes > 11*small.bytes {
		t.Error("a start costs more with more history")
	}
}

// failFrom makes the disk fail from its nth operation on, and reports whether it has.
func failFrom(files *memfs.FS, n int, persisted bool) (failed func() bool) {
	var mu sync.Mutex
	files.SetFault(func(string, string) (bool, bool) {
		mu.Lock()
		defer mu.Unlock()
		n--
		return n < 0, n == -1 && persisted
	})
	return func() bool {
		mu.Lock()
		defer mu.Unlock()
		return n < 0
	}
}

// crashAtEveryStep runs change on a copy of start, with the disk failing at each operation in
// turn. It then cuts the power or exits, and passes the reopened journal to check. Most
// steps repeat for each of the 64 segments, so only the long tier tries them all.
func crashAtEveryStep(t *testing.T, cfg Config, start *memfs.FS, change func(*Journal) error, check func(*Journal, *memfs.FS)) {
	t.Helper()
	crashAtSteps(t, tier.Size(7, 1), cfg, start, change, check)
}

func crashAtSteps(t *testing.T, stride int, cfg Config, start *memfs.FS, change func(*Journal) error, check func(*Journal, *memfs.FS)) {
	t.Helper()
	for step := 0; ; step += stride {
		r := rand.New(rand.NewPCG(uint64(step), 52))
		files := start.Clone()
		cfg.FS = files
		j := openWith(t, cfg, 0)
		failed := failFrom(files, step, r.IntN(2) == 0)
		if err := change(j); !failed() {
			noError(t, err)
			t.Logf("the change takes at most %d steps", step)
			return
		}
		j.Abandon(-1)
		if r.IntN(4) == 0 {
			files = files.Exit()
			cfg.FS = files
			openWith(t, cfg, 0).Abandon(-1)
		}
		files = files.Crash(r)
		cfg.FS = files
		j = openWith(t, cfg, 0)
		check(j, files)
		j.Abandon(-1)
	}
}

func packOnce(j *Journal) error {
	_, err := j.Pack(context.Background())
	return err
}

func TestJournal_PowerLossDuringPacking(t *testing.T) {
	tier.CI(t)
	chain, files := ledgerRecords(PackSegments+2), memfs.New()
	cfg := memoryConfig(nil)
	cfg.FS, cfg.SegmentRecords = files, 1
	j := openWith(t, cfg, 0)
	noError(t, errors.Join(j.Append(chain), j.Sync()))
	unpacked := files.Clone()
	packAll(t, j)
	name := namesIn(files, packSuffix)[0]
	converges := func(j *Journal, files *memfs.FS) {
		checkRecords(t, j, chain)
		checkBytes(t, j, files)
		packAll(t, j)
		if len(namesIn(files, packSuffix)) != 1 || len(namesIn(files, ".seg")) != 2 || j.HasArchived() {
			t.Fatalf("the files are %q", namesIn(files, ""))
		}
		checkBytes(t, j, files)
	}
	crashAtEveryStep(t, cfg, unpacked, packOnce, converges)

	// The last segment has been repaired, and the old pack has another size than the new one.
	repaired, content := files.Clone(), slices.Clone(files.Bytes(name))
	repaired.Drop(name)
	repaired.Put(packFile{1, int64(len(content) - 1)}.name(), content[:len(content)-1])
	repaired.Put(segmentName(PackSegments), unpacked.Bytes(segmentName(PackSegments)))
	crashAtEveryStep(t, cfg, repaired, packOnce, converges)

	crashAtEveryStep(t, cfg, files, func(j *Journal) error { return j.Truncate(3) }, func(j *Journal, files *memfs.FS) {
		if last, _ := j.Last(); last == 3 {
			checkRecords(t, j, chain[:3])
			noError(t, j.Append(chain))
		}
		checkRecords(t, j, chain)
		checkBytes(t, j, files)
	})
}

// The disk reports success, but stores other bytes.
func TestJournal_PackIsReadBack(t *testing.T) {
	for _, at := range []func(size int) int{func(int) int { return 9 }, func(size int) int { return size - 9 }} {
		cfg := memoryConfig(nil)
		files := cfg.FS.(*memfs.FS)
		j := openWith(t, cfg, testPack)
		files.SetBefore(func(what, name string) {
			if what == "sync" && strings.HasPrefix(name, packSuffix) {
				files.Bytes(name)[at(len(files.Bytes(name)))] ^= 1
			}
		})
		if err := packOnce(j); !disk.IsDamage(err) || len(namesIn(files, ".seg")) != PackSegments {
			t.Fatalf("packing returned %v, and left %q", err, namesIn(files, ""))
		}
		files.SetBefore(nil)
		noError(t, j.Sync())
		files.SetLimit(files.Total() + 5000)
		if before := files.Total(); packOnce(j) == nil || files.Total() != before {
			t.Fatal("packing on a full disk succeeded or left a file")
		}
		files.SetLimit(0)
		packAll(t, j)
		checkRecords(t, j, records(1, testPack))
	}
}

// scrub runs one pass.
func scrub(t *testing.T, step func(context.Context) (ScrubStep, error)) (failures int) {
	t.Helper()
	for {
		s, err := step(t.Context())
		if errors.Is(err, ErrArchived) {
			t.Fatal(err)
		}
		if err != nil {
			failures++
		}
		if s.Ended {
			return failures
		}
	}
}

// packDefects are ways to corrupt a pack, and the number of segments that each destroys.
var packDefects = map[string]struct {
	apply func([]byte) []byte
	lost  int
}{
	"block":            {func(b []byte) []byte { b[len(b)/2+4000] ^= 1; return b }, 1},
	"first directory":  {func(b []byte) []byte { b[100] ^= 1; return b }, 0},
	"second directory": {func(b []byte) []byte { b[6000] ^= 1; return b }, 0},
	"both directories": {func(b []byte) []byte { b[100] ^= 1; b[6000] ^= 1; return b }, PackSegments},
	"truncated":        {func(b []byte) []byte { return b[:len(b)-1] }, 1},
	"deleted":          {func([]byte) []byte { return nil }, PackSegments},
}

func TestJournal_CorruptPackIsRepaired(t *testing.T) {
	const last = testPack + 3
	for name, defect := range packDefects {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cfg, source := memoryConfig(nil), &peerSource{peer: openWith(t, memoryConfig(nil), last)}
				files, j := cfg.FS.(*memfs.FS), openWith(t, cfg, last)
				packAll(t, j)
				packAll(t, source.peer)
				name := namesIn(files, packSuffix)[0]
				intact := slices.Clone(files.Bytes(name))
				if b := defect.apply(slices.Clone(intact)); b != nil {
					files.Put(name, b)
				} else {
					files.Drop(name)
				}
				if found := scrub(t, j.ScrubLocal); found != defect.lost || len(j.Damaged()) != defect.lost {
					t.Fatalf("the scrub found %d corrupt segments, and marked %d", found, len(j.Damaged()))
				}
				if noError(t, repair(j, source)); len(source.requested) != defect.lost {
					t.Errorf("%d segments were downloaded", len(source.requested))
				}
				checkRecords(t, j, records(1, last))
				if packAll(t, j); !bytes.Equal(files.Bytes(name), intact) || len(namesIn(files, ".seg")) != 1 {
					t.Errorf("the pack was not rewritten: %q", namesIn(files, ""))
				}
				checkBytes(t, j, files)
			})
		})
	}
}

func TestJournal_PackSkipsCorruptSegment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg, source := memoryConfig(nil), &peerSource{peer: openWith(t, memoryConfig(nil), 2*testPack)}
		files, j := cfg.FS.(*memfs.FS), openWith(t, cfg, 2*testPack)
		files.Bytes(segmentName(1))[100] ^= 1
		if err := packOnce(j); !disk.IsDamage(err) || packAll(t, j) != 1 || len(namesIn(files, ".seg")) != PackSegments {
			t.Fatalf("packing returned %v, and left %q", err, namesIn(files, ""))
		}
		noError(t, j.Close())
		j = openWith(t, cfg, 0)
		if noError(t, repair(j, source)); packAll(t, j) != 1 {
			t.Error("the repaired segment was not packed")
		}
		checkRecords(t, j, records(1, 2*testPack))
		checkBytes(t, j, files)
	})
}

// otherHistory returns a chain that shares only its first records with that of records.
func otherHistory(shared, last uint64) []Record {
	chain := records(1, last)
	for i := shared; i < last; i++ {
		chain[i].Epoch, chain[i].Prev = 2, chain[i-1].Hash()
		chain[i].Leaf = usualLeaf(&chain[i])
	}
	return chain
}

func TestJournal_TruncateWhilePacking(t *testing.T) {
	const shared = 3*testSegment + 2
	cfg, other := memoryConfig(nil), otherHistory(shared, 3*testPack)
	files, j := cfg.FS.(*memfs.FS), openWith(t, cfg, 3*testPack)
	noError(t, errors.Join(packOnce(j), packOnce(j)))
	span, _ := j.table.nextToPack()
	err := j.packer.withDraft(t.Context(), span, func(d *draft) error {
		noError(t, errors.Join(j.Truncate(shared), j.Append(other)))
		return j.store.whileInstalling(func() error { return j.store.adoptDraft(d, span) })
	})
	if err == nil || len(namesIn(files, packSuffix)) > 0 {
		t.Fatalf("packs of the dropped records remain: %q, %v", namesIn(files, packSuffix), err)
	}
	packAll(t, j)
	checkRecords(t, j, other)
	checkBytes(t, j, files)
}

// A replica without peers gets its history back from its own packs, or from another's directory.
func TestJournal_PacksSurviveTheirIndex(t *testing.T) {
	const last = testPack + testSegment + 1
	dir := t.TempDir()
	j := openArchiving(t, dir, "")
	appendAll(t, j, 1, last)
	packAll(t, j)
	tail, err := j.Tail()
	noError(t, errors.Join(err, j.Close()))

	salvaged := openJournalTest(t, t.TempDir())
	noError(t, errors.Join(salvaged.Restore(nil, tail), salvaged.Salvage(t.Context(), dir)))
	checkRecords(t, salvaged, records(1, last))
	packAll(t, salvaged)
	checkJournal(t, salvaged, last)

	for _, name := range []string{archivedName, archivedCopy, inventoryName} {
		noError(t, os.Remove(filepath.Join(dir, name)))
	}
	j = openArchiving(t, dir, "")
	noError(t, j.Restore(nil, tail))
	checkRecords(t, j, records(1, last))

	noError(t, errors.Join(j.Truncate(testPack), j.Close()))
	if seq, err := Peek(journalConfig(dir)); seq != testPack || err != nil {
		t.Errorf("a journal that ends with a pack ends at %d: %v", seq, err)
	}
}

func TestJournal_ReadsDuringPackingAndArchiving(t *testing.T) {
	const last = 2 * testPack
	chain, j := records(1, last), openArchiving(t, t.TempDir(), t.TempDir())
	noError(t, j.Append(chain))
	ctx, stop := context.WithCancel(t.Context())
	var reader sync.WaitGroup
	defer reader.Wait()
	defer stop()
	reader.Go(func() {
		for seq := uint64(0); ctx.Err() == nil; seq = (seq + 37) % last {
			if r, err := j.Get(seq + 1); err != nil || !sameRecord(r, chain[seq]) {
				t.Errorf("record %d: %v", seq+1, err)
				return
			}
		}
	})
	noError(t, packOnce(j))
	archiveAll(t, j)
	if packed, err := j.PackArchived(t.Context(), last); !packed {
		t.Errorf("the archived segments were not packed: %v", err)
	}
	checkRecords(t, j, chain)
}

func TestJournal_ScrubsResumeAndRepeat(t *testing.T) {
	cfg := memoryConfig(nil)
	cfg.Archive, cfg.SegmentRecords = t.TempDir(), 1
	j := openWith(t, cfg, 4*PackSegments)
	packAll(t, j)
	for range 2 {
		r, _ := j.NextToArchive()
		noError(t, j.ArchiveRange(t.Context(), r))
	}
	for before, step := range map[uint64]func(*Journal, context.Context) (ScrubStep, error){
		0: (*Journal).ScrubArchived, 2 * PackSegments: (*Journal).ScrubLocal,
	} {
		expect := func(from, to uint64) {
			t.Helper()
			for seq := from; seq <= to; seq++ {
				if s, err := step(j, t.Context()); err != nil || s.LastSeq != before+seq || s.Ended != (seq == 2*PackSegments) || s.Bytes == 0 {
					t.Fatalf("the step for sequence %d returned %+v, %v", before+seq, s, err)
				}
			}
		}
		expect(1, PackSegments+2)
		j.Abandon(-1)
		j = openWith(t, cfg, 0)
		expect(PackSegments+1, 2*PackSegments)
		expect(1, 2)
	}
}

// The golden pack must stay readable. See golden_test.go.
func TestGolden_Pack1(t *testing.T) {
	const golden = "testdata/pack-v1.pack"
	chain, cfg := ledgerRecords(2*PackSegments), memoryConfig(nil)
	cfg.SegmentRecords = 2
	files, j := cfg.FS.(*memfs.FS), openWith(t, cfg, 0)
	noError(t, j.Append(chain))
	if os.Getenv("EDGEREEL_WRITE_GOLDEN") == "1" {
		packAll(t, j)
		noError(t, os.WriteFile(golden, files.Bytes(namesIn(files, packSuffix)[0]), 0o600))
	}
	b, err := os.ReadFile(golden)
	noError(t, err)
	_, err = j.packer.verifyPack(t.Context(), j.shape.filePack(golden, j.shape.packOf(1), bytes.NewReader(b)))
	noError(t, err)
}
