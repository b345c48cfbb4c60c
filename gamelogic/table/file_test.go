package table_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/testkit/tier"
)

// onDisk opens content as a file. overwrite changes that file in place.
func onDisk(t *testing.T, content []byte) (f *table.File, overwrite func([]byte)) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "game.table")
	overwrite = func(b []byte) {
		if err := os.WriteFile(path, b, 0o600); err != nil {
			t.Error(err)
		}
	}
	overwrite(content)
	f, err := table.OpenFile(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	return f, overwrite
}

func noise(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b)
	return b
}

func TestFile_ReadsLikeMemory(t *testing.T) {
	content, random := noise(1<<20+9001), rand.New(rand.NewPCG(1, 2))
	f, _ := onDisk(t, content)
	if f.Digest() != sha256.Sum256(content) || f.Size() != int64(len(content)) {
		t.Fatalf("%d bytes with the digest %x", f.Size(), f.Digest())
	}
	for range 2000 {
		at, got := random.IntN(len(content)), make([]byte, random.IntN(30_000))
		want := content[at:min(at+len(got), len(content))]
		if n, err := f.ReadAt(got, int64(at)); !bytes.Equal(got[:n], want) || errors.Is(err, io.EOF) != (n < len(got)) {
			t.Fatalf("%d bytes at %d: got %d, %v", len(got), at, n, err)
		}
	}
}

// The winning book spans several pages, so the losing one stays intact on disk.
func TestFile_OneBadPageStopsEveryRound(t *testing.T) {
	file, err := imported(t, coin(evenWeights, fmt.Sprintf(`"%x"`, noise(30_000)), "base"))
	if err != nil {
		t.Fatal(err)
	}
	flipped := bytes.Clone(file)
	flipped[20_000] ^= 1
	for name, changed := range map[string][]byte{"flipped": flipped, "truncated": file[:20_000]} {
		f, overwrite := onDisk(t, file)
		g, err := f.Game()
		if err != nil {
			t.Fatal(err)
		}
		overwrite(changed)
		if _, err := g.Book("base", 2); !errors.Is(err, table.ErrUnreadable) {
			t.Errorf("%s: the corrupt book: %v", name, err)
		}
		for row := range uint32(2) {
			_, err := g.Play(t.Context(), gamelogic.Step{Mode: "base", Action: table.ActionPlay, StakeMinor: 100, Draws: gamelogic.NewScriptedDraws([]uint32{row})})
			// The text must not reveal the row.
			if fmt.Sprint(err) != table.ErrUnreadable.Error() || gamelogic.IncidentKind(err) != "" {
				t.Errorf("%s: row %d: %v", name, row, err)
			}
		}
		g.Close()
	}
}

// Rows have no checksum in the file, and this change leaves them valid.
func TestFile_NoticesAChangedPayout(t *testing.T) {
	file, err := imported(t, coin(evenWeights, "", "base"))
	if err != nil {
		t.Fatal(err)
	}
	f, overwrite := onDisk(t, file)
	changed := bytes.Replace(file, []byte{190, 0, 0, 0, 0, 0, 0, 0}, []byte{200, 0, 0, 0, 0, 0, 0, 0}, 1)
	open(t, changed)
	overwrite(changed)
	if _, err := f.Game(); !errors.Is(err, table.ErrUnreadable) {
		t.Errorf("open: %v", err)
	}
}

func TestFile_ADiskFailureIsNoVerdict(t *testing.T) {
	file, err := imported(t, content(t))
	if err != nil {
		t.Fatal(err)
	}
	for _, stage := range []gate.Stage{gate.StageDecode, gate.StageDeterminism, gate.StageExact} {
		f, overwrite := onDisk(t, file)
		report, err := gate.Check(t.Context(), gate.Config{Table: f, Rounds: 500, Progress: func(s gate.Stage, _, _ uint64) {
			if s == stage {
				overwrite(nil)
			}
		}})
		if report != nil || !errors.Is(err, table.ErrUnreadable) {
			t.Errorf("a failure in stage %s: %v, report %v", stage, err, report != nil)
		}
	}
}

func TestFile_AResumedCheckDoesNotReadTheBooksAgain(t *testing.T) {
	tier.CI(t)
	const books = 1024
	files := coin("", "", "base")
	weights, lines := files["w.csv"], files["b.jsonl"]
	lines.Data = nil
	for id := range books {
		weights.Data = fmt.Appendf(weights.Data, "%d,1,90\n", id)
		lines.Data = fmt.Appendf(lines.Data, `{"id":%d,"payoutMultiplier":90,"events":[]}`+"\n", id)
	}
	valid, err := imported(t, files)
	if err != nil {
		t.Fatal(err)
	}
	// The last row pays less than its book shows. A resumed check must not forget that.
	invalid := bytes.Clone(valid)
	invalid[bytes.LastIndex(valid, []byte{90, 0, 0, 0, 0, 0, 0, 0, 0xff, 3})] = 80
	for wantPasses, file := range map[int][]byte{1: valid, 2: invalid} {
		f, _ := onDisk(t, file)
		cfg, passes := gate.Config{Table: f, Rounds: 500}, 0
		cfg.Checkpoint = func(state []byte) { cfg.Resume = state }
		for range 2 {
			ctx, cancel := context.WithCancel(t.Context())
			cfg.Progress = func(s gate.Stage, done, _ uint64) {
				if s == gate.StageDecode && done == books {
					passes++
				} else if s == gate.StageExact {
					cancel()
				}
			}
			_, err := gate.Check(ctx, cfg)
			if cancel(); err != nil && !errors.Is(err, context.Canceled) || cfg.Resume == nil {
				t.Fatalf("an interrupted check: %v, checkpoint %q", err, cfg.Resume)
			}
		}
		if passes != wantPasses {
			t.Errorf("the books were read %d times, want %d", passes, wantPasses)
		}
	}
}
