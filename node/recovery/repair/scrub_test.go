package repair

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/storage/journal"
)

func (s *testShard) archiveOldest(t *testing.T, n int) {
	t.Helper()
	for range n {
		r, _ := s.NextToArchive()
		must(t, s.ArchiveRange(t.Context(), r))
	}
}

// scrubOnePerSecond starts a scrubber whose budget covers one small segment per second.
func scrubOnePerSecond(t *testing.T, shards ...*testShard) {
	scrubber := NewScrubber(minStepBytes, func() bool { return true }, slog.New(slog.DiscardHandler))
	for _, s := range shards {
		background(t, func(ctx context.Context) { scrubber.Run(ctx, s.journal()) })
	}
}

// Every segment is corrupt, so the reports count the segments that have been read.
func TestScrubber_SharesOneBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		archive := t.TempDir()
		shards := []*testShard{newTestShard(t, 1, archive), newTestShard(t, 2, archive)}
		for _, s := range shards {
			s.growTo(t, 100)
			s.archiveOldest(t, 40)
			for seq := 41; seq <= 100; seq++ {
				s.files.Bytes(fmt.Sprintf("%020d.seg", seq))[50] ^= 1
			}
			archived, _ := filepath.Glob(filepath.Join(s.archive, "*", "*"))
			for _, file := range archived {
				must(t, os.Remove(file))
			}
		}
		scrubOnePerSecond(t, shards...)
		read := func() int32 { return shards[0].damaged.Load() + shards[1].damaged.Load() }
		const scrubs = 4 // each is one step ahead of the budget
		if pass(100 * time.Second); read() < 100 || read() > 100+scrubs {
			t.Errorf("the budget for 100 segments was spent on %d", read())
		}
		if pass(100 * time.Second); read() != 200 {
			t.Errorf("%d of 200 corrupt segments were found", read())
		}
	})
}

func TestScrubber_RepeatsAndPacksTheArchive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestShard(t, 1, t.TempDir())
		s.version.Store(packsVersion - 1)
		s.growTo(t, journal.PackSegments+3)
		s.archiveOldest(t, journal.PackSegments+1)
		scrubOnePerSecond(t, s)
		pass(time.Hour)
		s.holds(t, [4]int{2, 0, journal.PackSegments + 1, 0})

		name := fmt.Sprintf("%020d.seg", journal.PackSegments+2)
		corrupt := bytes.Clone(s.files.Bytes(name))
		corrupt[50] ^= 1
		s.files.Put(name, corrupt)
		if pass(localRest); s.damaged.Load() != 1 {
			t.Errorf("the second pass found %d corrupt segments", s.damaged.Load())
		}
		s.version.Store(packsVersion)
		pass(archiveRest)
		s.holds(t, [4]int{2, 0, 1, 1})
		_, err := s.Get(1)
		must(t, err)
	})
}
