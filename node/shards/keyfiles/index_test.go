package keyfiles

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

func TestMain(m *testing.M) { os.Exit(tier.InMemory(m).Run()) }

// shelf is a directory of key files, and what they hold.
type shelf struct {
	testing.TB
	*Index
	r     *rand.Rand
	files []wallet.KeyFile
	keys  []wallet.ID
	// records is filled by addWithRecords.
	records map[wallet.ID][]byte
}

func newShelf(tb testing.TB, seed uint64) *shelf {
	tb.Helper()
	s := &shelf{TB: tb, r: rand.New(rand.NewPCG(seed, 1)), records: map[wallet.ID][]byte{}}
	s.Index = &Index{Dir: DirOf(tb.TempDir(), 1), HasSpace: func(int64) bool { return true }}
	tb.Cleanup(func() { s.Close() })
	return s
}

func (s *shelf) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// newKey often shares its first half, as the same transaction id of many wallets does.
func (s *shelf) newKey() (key wallet.ID) {
	binary.BigEndian.PutUint64(key[:], s.r.Uint64()*s.r.Uint64N(2))
	binary.BigEndian.PutUint64(key[8:], s.r.Uint64())
	return key
}

func (s *shelf) add(files, keysEach int) {
	for range files {
		keys := make([]wallet.ID, keysEach)
		for i := range keys {
			keys[i] = s.newKey()
		}
		f, content := wallet.EncodeKeyFile(keys)
		s.must(s.Dir.Write(f, content))
		s.files, s.keys = append(s.files, f), append(s.keys, keys...)
	}
}

func (s *shelf) addWithRecords(files, keysEach int) {
	for range files {
		content := []byte("ERKEYS\x00\x02")
		for range keysEach {
			key := s.newKey()
			record := key[s.r.IntN(len(key)):]
			if s.keys = append(s.keys, key); s.records != nil {
				s.records[key] = record
			}
			content = append(append(append(content, key[:]...), byte(len(record))), record...)
		}
		f := wallet.KeyFile{Keys: uint32(keysEach), Digest: digestOf(content)}
		s.must(s.Dir.Write(f, content))
		s.files = append(s.files, f)
	}
}

func (s *shelf) update() error {
	return s.Update(s.Context(), func() []wallet.KeyFile { return s.files })
}

// unused returns the keys that are in no file, and checks the records of the others.
func (s *shelf) unused(keys []wallet.ID) ([]wallet.ID, error) {
	check := &wallet.KeyCheck{Unused: slices.Clone(keys), HasRecords: true}
	if err := s.Find(s.files, check); err != nil {
		return nil, err
	}
	for _, key := range keys {
		i := slices.IndexFunc(check.Found, func(r wallet.KeyRecord) bool { return r.Key == key })
		if want := s.records[key]; !slices.Contains(check.Unused, key) && (i >= 0 != (want != nil) || i >= 0 && !bytes.Equal(check.Found[i].Record, want)) {
			s.Fatalf("key %s does not have the record %x", key, want)
		}
	}
	return check.Unused, nil
}

func (s *shelf) reopen() {
	s.Close()
	s.Index = &Index{Dir: s.Dir, HasSpace: s.HasSpace}
}

func (s *shelf) runFiles() []string {
	names, err := filepath.Glob(s.Dir.join("*" + runSuffix))
	s.must(err)
	return names
}

// check looks up new keys, and a sample of the stored ones.
func (s *shelf) check(sample int) {
	s.Helper()
	want := []wallet.ID{s.newKey(), s.newKey(), {0: 0xff, 1: 0xff, 2: 0xff, 3: 0xff, 15: 1}, {15: 1}}
	keys := append(slices.Clone(want), s.keys[0], s.keys[len(s.keys)-1])
	for range sample {
		keys = append(keys, s.keys[s.r.IntN(len(s.keys))])
	}
	if got, err := s.unused(keys); err != nil || !slices.Equal(got, want) {
		s.Fatalf("with %d files, %d of %d keys are unused: %v", len(s.files), len(got), len(keys), err)
	}
}

func TestIndex_HasOneRunPerDigit(t *testing.T) {
	s := newShelf(t, 1)
	for len(s.files) < 300 {
		s.add(s.r.IntN(2), 250)
		s.addWithRecords(1, 250)
		s.check(20) // the newest files are not indexed yet
		s.must(s.update())
		s.check(20)
		digits := 0
		for n := len(s.files); n > 0; n /= fanOut {
			digits += min(n%fanOut, 1)
		}
		if got := s.runFiles(); len(got) != digits {
			t.Fatalf("%d files have the runs %q", len(s.files), got)
		}
	}

	// A new voter builds the same runs at once, and refuses to guess until then.
	want := s.runFiles()
	for _, name := range want {
		s.must(os.Remove(name))
	}
	s.reopen()
	if got, err := s.unused([]wallet.ID{s.newKey()}); err == nil {
		t.Errorf("without an index, %v are unused", got)
	}
	s.must(s.update())
	if s.check(1000); !slices.Equal(s.runFiles(), want) {
		t.Errorf("rebuilt %q, want %q", s.runFiles(), want)
	}
}

// No flipped bit and no truncation makes a stored key look unused, and the index heals.
func TestIndex_Corruption(t *testing.T) {
	s := newShelf(t, 2)
	s.add(17, 600) // the first run is too large to be kept in memory
	for i := range 30 {
		s.must(s.update())
		s.check(50)
		name := s.runFiles()[i%2]
		content, err := os.ReadFile(name)
		s.must(err)
		switch at := s.r.IntN(len(content)); i % 3 {
		case 0:
			content = content[:at]
		case 1:
			content[at] ^= 1
		default:
			content = append(content[pageBytes:], content[:pageBytes-1]...)
		}
		s.must(os.WriteFile(name, content, 0o600))
		if i%4 < 2 {
			s.reopen()
			_ = s.update() // it may notice the corruption
		}
		if hits, err := s.locate(s.files, s.keys); err == nil && len(hits) != len(s.keys) {
			t.Fatalf("the corruption %d went unnoticed, and %d of %d keys were found", i, len(hits), len(s.keys))
		}
		s.reopen()
		_ = s.update() // the same
	}
}

func TestIndex_CorruptRecord(t *testing.T) {
	s := newShelf(t, 6)
	s.addWithRecords(2, 10)
	s.must(s.update())
	content, err := s.Dir.Read(s.files[1])
	s.must(err)
	content[len(content)-1] ^= 1
	s.must(os.WriteFile(s.Dir.Path(s.files[1]), content, 0o600))
	if _, err := s.unused(s.keys); err == nil || !slices.Equal(s.Dir.Missing(s.files), s.files[1:]) {
		t.Errorf("the corrupt record was used, or its file will not be replaced: %v", err)
	}
	// New ids and those of other files need only the index.
	if got, err := s.unused([]wallet.ID{s.keys[0], s.newKey()}); err != nil || len(got) != 1 {
		t.Errorf("%d keys are unused: %v", len(got), err)
	}
}

// Look-ups keep working although more files arrive during one merge than they may read.
func TestIndex_FollowsNewFilesDuringAMerge(t *testing.T) {
	s := newShelf(t, 7)
	s.add(255, 1300)
	s.must(s.update())
	s.add(1, 1300)
	calls := 0
	s.must(s.Update(t.Context(), func() []wallet.KeyFile {
		if calls++; calls > 1 {
			s.check(20)
			s.add(maxUnindexed+1, 10)
		}
		return s.files
	}))
	if s.check(20); calls < 3 {
		t.Errorf("the merge paused %d times", calls-1)
	}
}

func TestIndex_WithoutSpaceForAMerge(t *testing.T) {
	s := newShelf(t, 8)
	s.HasSpace = func(bytes int64) bool { return bytes <= fanOut*10*entryBytes }
	s.add(3*fanOut+5, 10)
	if err := s.update(); err == nil {
		t.Error("the lack of space was not reported")
	}
	s.check(100)
}

func TestIndex_MissingKeyFile(t *testing.T) {
	s := newShelf(t, 3)
	s.add(3, 10)
	lost := s.files[1]
	s.must(os.WriteFile(s.Dir.Path(lost), []byte("garbage"), 0o600))
	if _, err := s.unused(s.keys); err == nil || s.update() == nil || !slices.Equal(s.Dir.Missing(s.files), s.files[1:2]) {
		t.Fatalf("a corrupt file was used, or is not missing: %v", err)
	}
	s.must(os.WriteFile(s.Dir.join(lost.Digest.String()+lostSuffix), nil, 0o600))
	s.must(s.update())
	if got, err := s.unused(s.keys); err != nil || !slices.Equal(got, s.keys[10:20]) || len(s.Dir.Missing(s.files)) != 0 {
		t.Errorf("after the write-off, %d keys are unused: %v", len(got), err)
	}
	_, content := wallet.EncodeKeyFile(s.keys[10:20])
	s.must(os.WriteFile(s.Dir.Path(lost), content, 0o600))
	s.must(s.update())
	if got, err := s.unused(s.keys); err != nil || len(got) != 0 || s.Dir.WrittenOff(lost) {
		t.Errorf("after a copy has turned up, %d keys are unused: %v", len(got), err)
	}
}

func TestIndex_FollowsItsHistory(t *testing.T) {
	s := newShelf(t, 4)
	s.add(5, 10)
	s.must(s.update())
	ahead := s.runFiles()[0]

	// A replica that is replaying its log keeps the run that it will need.
	s.reopen()
	s.files, s.keys = s.files[:3], s.keys[:30]
	s.must(s.update())
	if s.check(30); !slices.Contains(s.runFiles(), ahead) {
		t.Errorf("%s was deleted", ahead)
	}
	// After a recovery, the same numbers can stand for other files.
	s.add(2, 10)
	s.must(s.update())
	if s.check(200); len(s.runFiles()) != 1 || s.runFiles()[0] == ahead {
		t.Errorf("the runs are %q", s.runFiles())
	}
}

// The backup waits for a file that it cannot read, and the scrub may take days to reach that file.
func TestDir_ExportMakesACorruptFileMissing(t *testing.T) {
	s := newShelf(t, 5)
	s.add(1, 10)
	s.must(os.WriteFile(s.Dir.Path(s.files[0]), nil, 0o600))
	if _, err := s.Dir.Export(s.files[0]); err == nil || len(s.Dir.Missing(s.files)) != 1 {
		t.Errorf("the corrupt file was exported, or will not be fetched: %v", err)
	}
}
