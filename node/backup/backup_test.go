package backup

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"filippo.io/age"
	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestMain(m *testing.M) { os.Exit(tier.InMemory(m).Run()) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// fixture has a snapshot at entry 10 and entries up to 40. Entry n has the time n.
type fixture struct {
	*Writer

	t              *testing.T
	read           ReaderConfig
	keys, snapshot Manifest
	entries        []Manifest
}

func positionAt(index uint64) Position {
	return Position{Index: index, ToMS: int64(index), RestorePointMS: int64(index)}
}

func signingKey(seed byte) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(bytes.Repeat([]byte{seed}, ed25519.SeedSize))
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	key, err := age.GenerateX25519Identity()
	must(t, err)
	f := &fixture{t: t, read: ReaderConfig{Store: objectstore.Dir{Root: t.TempDir()}, Cluster: "prod", Identities: []age.Identity{key}}}
	f.Writer, err = NewWriter(WriterConfig{Store: f.read.Store, Cluster: "prod", Recipients: []string{key.Recipient().String()}, SigningKey: signingKey(1)})
	must(t, err)
	f.keys, err = f.PutKeys(t.Context(), Keys{KeyIDs: []string{"k1"}}, 1)
	must(t, err)
	f.snapshot = f.putSnapshot(10)
	f.entries = []Manifest{f.putEntries(6, 20), f.putEntries(21, 30), f.putEntries(31, 40)}
	must(t, f.PutHead(t.Context(), 0, Head{Position: positionAt(40), Snapshot: &f.snapshot}))
	return f
}

func (f *fixture) putSnapshot(index uint64) Manifest {
	m, err := f.Put(f.t.Context(), Manifest{Kind: KindSnapshot, Position: positionAt(index)}, func(w io.Writer) error {
		_, err := io.WriteString(w, "state")
		return err
	})
	must(f.t, err)
	return m
}

func (f *fixture) putEntries(first, last uint64) Manifest {
	m, err := f.PutEntries(f.t.Context(), Manifest{First: first, Position: positionAt(last), KeyIDs: []string{"k1"}}, func(index uint64, l *raft.Log) error {
		*l = raft.Log{Index: index, Term: 2, Type: raft.LogType(index % 2), Data: make([]byte, index)}
		return nil
	})
	must(f.t, err)
	return m
}

func (f *fixture) content(name string) []byte {
	b, err := os.ReadFile(filepath.Join(f.Store.String(), name))
	must(f.t, err)
	return b
}

func (f *fixture) replace(name string, b []byte) {
	must(f.t, f.Store.Put(f.t.Context(), name, bytes.NewReader(b)))
}

func (f *fixture) remove(name string) { must(f.t, f.Store.Delete(f.t.Context(), name)) }

// replay reads a chain and returns the last index that it reaches.
func (f *fixture) replay(atMS int64) (uint64, error) {
	ctx := f.t.Context()
	r, err := Open(ctx, f.read)
	if err != nil {
		return 0, err
	}
	chain, err := r.Chain(ctx, 0, atMS)
	if err == nil {
		err = r.Copy(ctx, io.Discard, chain.Snapshot)
	}
	index := chain.Snapshot.Index
	for _, m := range chain.Entries {
		logs, failed := r.Entries(ctx, m)
		err = errors.Join(err, failed, r.Keys.Covers(m))
		for _, l := range logs {
			if l.Index == index+1 && l.Term == 2 && uint64(l.Type) == l.Index%2 && uint64(len(l.Data)) == l.Index {
				index++
			}
		}
	}
	return index, err
}

func (f *fixture) wantReplay(atMS int64, want uint64, wantErr error) {
	f.t.Helper()
	if got, err := f.replay(atMS); got != want || !errors.Is(err, wantErr) {
		f.t.Errorf("a restore to %d reaches entry %d with %v, want %d with %v", atMS, got, err, want, wantErr)
	}
}

func TestDefects(t *testing.T) {
	for _, c := range []struct {
		want Defect
		seed func(*fixture)
	}{
		{ErrNoBackup, func(f *fixture) { f.read.Cluster = "other" }},
		{ErrWrongKey, func(f *fixture) { f.read.Identities[0], _ = age.GenerateX25519Identity() }},
		{ErrWrongSigner, func(f *fixture) { f.read.Signer = Fingerprint(publicOf(signingKey(2))) }},
		{ErrWrongSigner, func(f *fixture) {
			must(f.t, putSigned(f.t.Context(), f.Store, signingKey(2), f.snapshot.Name, f.snapshot))
		}},
		{ErrBadSignature, func(f *fixture) {
			f.replace(f.snapshot.Name, bytes.Replace(f.content(f.snapshot.Name), []byte(`"eyJ`), []byte(`"eyK`), 1))
		}},
		{ErrCorruptManifest, func(f *fixture) { f.replace(f.HeadName(0), nil) }},
		{ErrSwappedManifest, func(f *fixture) { f.replace(f.entries[1].Name, f.content(f.entries[0].Name)) }},
		{ErrMissingManifest, func(f *fixture) { f.remove(f.HeadName(0)) }},
		{ErrMissingManifest, func(f *fixture) { f.remove(f.snapshot.Name) }},
		{ErrMissingObject, func(f *fixture) { f.remove(f.entries[1].Object.Name) }},
		{ErrTruncatedObject, func(f *fixture) { f.replace(f.snapshot.Object.Name, f.content(f.snapshot.Object.Name)[:100]) }},
		{ErrCorruptObject, func(f *fixture) { // valid encryption of the same size
			f.replace(f.snapshot.Object.Name, f.content(f.putSnapshot(5).Object.Name))
		}},
		{ErrCorruptObject, func(f *fixture) { // a flipped bit that looks like another recipient
			b := f.content(f.keys.Object.Name)
			b[40] ^= 1
			f.replace(f.keys.Object.Name, b)
		}},
		{ErrMissingEntries, func(f *fixture) { f.remove(f.entries[1].Name) }},
		{ErrTruncatedTail, func(f *fixture) { f.remove(f.entries[2].Name) }},
		{ErrMissingKey, func(f *fixture) { f.remove(f.keys.Name) }},
		{ErrMissingKey, func(f *fixture) {
			f.entries[0].KeyIDs = []string{"k2"}
			must(f.t, f.PutManifest(f.t.Context(), f.entries[0]))
		}},
	} {
		t.Run(string(c.want), func(t *testing.T) {
			f := newFixture(t)
			c.seed(f)
			if _, err := f.replay(Latest); DefectOf(err) != c.want {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestChain(t *testing.T) {
	f := newFixture(t)
	f.wantReplay(9, 0, ErrNoBackup)
	f.wantReplay(19, 20, nil)
	f.wantReplay(20, 30, nil) // entry 21 could have the same time
	f.wantReplay(Latest, 40, nil)
	f.remove(f.entries[1].Name)
	f.wantReplay(19, 20, nil)
	f.wantReplay(Latest, 20, ErrMissingEntries)
	f.putEntries(15, 45) // from a second node, and beyond the head
	f.wantReplay(Latest, 45, nil)
}

// The uploading node's heads are lost, which leaves those of a node that uploaded earlier.
func TestChain_ReportsAHoleBeyondAFormerHead(t *testing.T) {
	f := newFixture(t)
	f.cfg.Node = "b"
	must(t, f.PutHeads(t.Context(), Heads{0: {Serial: 1, Position: positionAt(20), Snapshot: &f.snapshot}}))
	f.wantReplay(Latest, 40, nil)
	f.remove(f.entries[1].Name)
	f.wantReplay(Latest, 20, ErrMissingEntries)
}

func TestPrune_KeepsAnIntactSnapshot(t *testing.T) {
	f := newFixture(t)
	f.remove(f.putSnapshot(25).Object.Name)
	must(t, f.Prune(t.Context(), 0, 100, Latest))
	f.wantReplay(15, 20, nil)
	newest := f.putSnapshot(35)
	must(t, f.PutHead(t.Context(), 0, Head{Position: positionAt(40), Snapshot: &newest}))
	must(t, f.Prune(t.Context(), 0, 100, Latest))
	f.wantReplay(15, 0, ErrNoBackup)
	f.wantReplay(Latest, 40, nil)
}

// interrupted is a store whose downloads of objects break off.
type interrupted struct{ objectstore.Store }

func (s interrupted) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	if strings.HasSuffix(name, manifestSuffix) {
		return s.Store.Get(ctx, name)
	}
	return io.NopCloser(iotest.TimeoutReader(strings.NewReader("age-"))), nil
}

func TestOutageIsNoDefect(t *testing.T) {
	f := newFixture(t)
	f.read.Store = interrupted{f.Store}
	if _, err := f.replay(Latest); !errors.Is(err, iotest.ErrTimeout) || DefectOf(err) != "" {
		t.Errorf("got %v", err)
	}
}

func TestDrills_OnlyASignedResultPasses(t *testing.T) {
	f := newFixture(t)
	r, err := Open(t.Context(), f.read)
	must(t, err)
	must(t, r.PutPassedDrill(t.Context(), Drill{FinishedMS: 5}))
	must(t, PutFailedDrill(t.Context(), f.Store, "prod", Drill{FinishedMS: 6, Passed: true, Failure: "<b>"}))
	last, passed, err := f.Drills(t.Context())
	if err != nil || last != (Drill{FinishedMS: 6, Failure: "unknown"}) || passed != (Drill{FinishedMS: 5, Passed: true}) {
		t.Errorf("got %+v, %+v, %v", last, passed, err)
	}
}

func TestDrills_TheLastOneCountsWhateverItsClock(t *testing.T) {
	f := newFixture(t)
	r, err := Open(t.Context(), f.read)
	must(t, err)
	const future, past = 9000, 1
	for _, d := range []Drill{
		{FinishedMS: future},
		{FinishedMS: 100, Passed: true},
		{FinishedMS: past},
		{FinishedMS: future, Passed: true},
		{FinishedMS: 200},
		{FinishedMS: 300, Passed: true},
	} {
		if d.Passed {
			must(t, r.PutPassedDrill(t.Context(), d))
		} else {
			must(t, PutFailedDrill(t.Context(), f.Store, "prod", d))
		}
		last, passed, err := f.Drills(t.Context())
		must(t, err)
		if alerts := last.FinishedMS > passed.FinishedMS; last.Passed != d.Passed || alerts == d.Passed {
			t.Errorf("after %+v, the last drill is %+v and the last passed one %+v", d, last, passed)
		}
	}
}

func TestIdentityFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "key.txt")
	recipient, err := NewIdentity(path)
	must(t, err)
	if _, err := NewIdentity(path); !errors.Is(err, os.ErrExist) {
		t.Errorf("overwriting a key gives %v", err)
	}
	text, err := os.ReadFile(path)
	must(t, err)
	must(t, os.WriteFile(path, []byte("\uFEFF"+strings.ReplaceAll(string(text), "\n", " \r\n\r\n")), 0o600))
	identities, err := ReadIdentities(path)
	must(t, err)
	if key, ok := identities[0].(*age.X25519Identity); !ok || key.Recipient().String() != recipient {
		t.Error("the file has another key")
	}
}

// Windows PowerShell redirects output as UTF-16.
func TestIdentityFile_UTF16(t *testing.T) {
	key, err := age.GenerateX25519Identity()
	must(t, err)
	path := filepath.Join(t.TempDir(), "key.txt")
	must(t, os.WriteFile(path, []byte("\xff\xfe"+strings.Join(strings.Split(key.String()+"\r\n", ""), "\x00")+"\x00"), 0o600))
	_, err = ReadIdentities(path)
	must(t, err)
}

// A voter with new recipients was lost during its first upload.
func TestOpen_IgnoresAnUnfinishedSeries(t *testing.T) {
	f := newFixture(t)
	f.replace("prod/"+f.Signer()+"-0000000000000000/keys/0-0.abc.zst.age", []byte("age"))
	f.wantReplay(Latest, 40, nil)
}

// A restore to the cutoff cannot use a snapshot whose ledger time is later, whatever the uploader's clock said.
func TestPrune_AfterClocksGoBack(t *testing.T) {
	const minuteMS = 60 * 1000
	f := newFixture(t)
	for _, at := range []Position{
		{Index: 1, ToMS: 10 * minuteMS, RestorePointMS: 10 * minuteMS},
		{Index: 2, ToMS: 64 * minuteMS, RestorePointMS: 60 * minuteMS},
	} {
		_, err := f.Put(t.Context(), Manifest{Kind: KindSnapshot, Group: 9, Position: at}, func(io.Writer) error { return nil })
		must(t, err)
	}
	must(t, f.PutHead(t.Context(), 9, Head{Position: Position{Index: 1}}))
	const cutoffMS = 62 * minuteMS
	must(t, f.Prune(t.Context(), 9, cutoffMS, Latest))
	if chain, err := f.Chain(t.Context(), 9, cutoffMS); err != nil || chain.Snapshot.Index != 1 {
		t.Errorf("a restore to the cutoff starts at entry %d: %v", chain.Snapshot.Index, err)
	}
}

func TestPrune_MisdatedSnapshots(t *testing.T) {
	const dayMS = 24 * 60 * 60 * 1000
	// Each snapshot has the day of its ledger and of its uploader. Today is 100, and 93 must stay restorable.
	for name, test := range map[string]struct {
		days [][2]int64
		kept int
	}{
		"right dates":              {[][2]int64{{90, 90}, {92, 92}, {94, 94}}, 2},
		"a fast uploader":          {[][2]int64{{90, 90}, {91, 96}, {92, 92}, {94, 94}}, 2},
		"a slow uploader":          {[][2]int64{{92, 92}, {94, 64}, {95, 95}}, 3},
		"both dates in the future": {[][2]int64{{90, 90}, {121, 121}, {92, 92}, {94, 94}}, 2},
		"both dates in the past":   {[][2]int64{{92, 92}, {64, 64}, {95, 95}}, 3},
	} {
		f, kept := newFixture(t), 0
		for i, day := range test.days {
			at := Position{Index: uint64(i + 1), ToMS: day[0] * dayMS, RestorePointMS: day[1] * dayMS}
			_, err := f.Put(t.Context(), Manifest{Kind: KindSnapshot, Group: 9, Position: at}, func(io.Writer) error { return nil })
			must(t, err)
		}
		must(t, f.Prune(t.Context(), 9, 93*dayMS, 100*dayMS))
		for _, err := range f.Manifests(t.Context(), KindSnapshot, 9) {
			must(t, err)
			kept++
		}
		if kept != test.kept {
			t.Errorf("%s: %d snapshots remain, want %d", name, kept, test.kept)
		}
	}
}
