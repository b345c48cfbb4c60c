package repair

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/storage/memfs"
	"github.com/edgereel/edgereel/wallet"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// testShard is a ledger and a journal whose segments have one record.
type testShard struct {
	*journal.Journal
	files   *memfs.FS
	ledger  *wallet.Shard
	archive string
	version atomic.Uint32
	damaged atomic.Int32
}

func newTestShard(t *testing.T, id uint32, archive string) *testShard {
	t.Helper()
	s := &testShard{files: memfs.New(), ledger: wallet.New()}
	if archive != "" {
		s.archive = filepath.Join(archive, string(rune('0'+id)))
	}
	var err error
	s.Journal, err = journal.Open(journal.Config{
		Dir: "memory", FS: s.files, Shard: id, SegmentRecords: 1, Archive: s.archive,
		OnDamage: func(journal.SegmentRef) { s.damaged.Add(1) },
		Fsync:    func(_ <-chan struct{}, _ func() error) error { return nil },
	})
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })
	s.version.Store(packsVersion)
	s.apply(t, &wallet.Genesis{Cluster: "test", Shard: id, Epoch: 1})
	return s
}

func (s *testShard) apply(t *testing.T, op wallet.Op) {
	t.Helper()
	entry := wallet.Entry{Version: 1, Proposer: "n", StampMS: time.Now().UnixMilli(), Ops: []wallet.Op{op}}
	out, err := s.ledger.Apply(entry.Encode())
	must(t, err)
	for _, r := range out.Records {
		must(t, s.Append([]journal.Record{{Epoch: r.Epoch, Seq: r.Seq, Prev: r.Prev, Leaf: r.Leaf, Salt: r.Salt, Input: r.Input, Result: r.Result}}))
	}
}

// growTo adds operations that happen now.
func (s *testShard) growTo(t *testing.T, seq uint64) {
	t.Helper()
	for range seq - s.ledger.Head().Seq {
		s.apply(t, &wallet.Clock{ReadingsMS: []int64{time.Now().UnixMilli()}})
	}
}

func (s *testShard) journal() Journal {
	return Journal{s.Journal, func() uint8 { return uint8(s.version.Load()) }}
}

// holds fails unless the disk and the archive have these numbers of segment files and packs.
func (s *testShard) holds(t *testing.T, want [4]int) {
	t.Helper()
	local, _ := s.files.List()
	var archived []string
	if s.archive != "" {
		archived, _ = filepath.Glob(filepath.Join(s.archive, "*", "*"))
	}
	var got [4]int
	for i, names := range [][]string{local, archived} {
		all := strings.Join(names, " ") + " "
		got[2*i], got[2*i+1] = strings.Count(all, ".seg "), strings.Count(all, ".pack ")
	}
	if got != want {
		t.Fatalf("the disk's segments and packs, and the archive's, number %v instead of %v", got, want)
	}
}

// background runs a task until the test ends.
func background(t *testing.T, task func(context.Context)) {
	var running sync.WaitGroup
	running.Go(func() { task(t.Context()) })
	t.Cleanup(running.Wait)
}

// pass advances the virtual clock.
func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func keepHouse(t *testing.T, settings config.Storage, shards ...*testShard) (failing *atomic.Bool) {
	failing = &atomic.Bool{}
	h := &Housekeeper{
		Settings: settings, HasSpace: func() bool { return true }, Report: failing.Store, Now: time.Now, Log: slog.New(slog.DiscardHandler),
		Journals: func() (all []Journal) {
			for _, s := range shards {
				all = append(all, s.journal())
			}
			return all
		},
	}
	background(t, h.Run)
	return failing
}

func TestHousekeeper_PacksOnlyAfterActivation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestShard(t, 1, "")
		s.version.Store(packsVersion - 1)
		s.growTo(t, 130)
		failing := keepHouse(t, config.Storage{}, s)
		pass(time.Hour)
		s.holds(t, [4]int{130, 0, 0, 0})
		s.version.Store(packsVersion)
		pass(tidyEvery)
		if s.holds(t, [4]int{2, 2, 0, 0}); failing.Load() {
			t.Error("a node without an archive reports that it is failing")
		}
	})
}

func TestHousekeeper_KeepsToLocalBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		archive := filepath.Join(t.TempDir(), "mount")
		newer, older := newTestShard(t, 1, archive), newTestShard(t, 2, archive)
		older.growTo(t, 128)
		pass(time.Hour)
		newer.growTo(t, 128)
		for range 2 {
			_, olderErr := older.Pack(t.Context())
			_, newerErr := newer.Pack(t.Context())
			must(t, errors.Join(olderErr, newerErr))
		}
		limit := older.Bytes() + newer.Bytes() - 1
		failing := keepHouse(t, config.Storage{LocalBytes: limit, Archive: config.Archive{Folder: archive, AfterHours: 24}}, newer, older)
		pass(time.Hour)
		if older.holds(t, [4]int{0, 2, 0, 0}); !failing.Load() {
			t.Error("an archive that is not mounted is not reported")
		}

		must(t, os.Mkdir(archive, 0o700))
		pass(tidyEvery)
		older.holds(t, [4]int{0, 1, 0, 1})
		if newer.holds(t, [4]int{0, 2, 0, 0}); failing.Load() || older.Bytes()+newer.Bytes() > limit {
			t.Error("the archive still counts as failing, or the journals exceed the limit")
		}

		// The archive is watched while there is nothing to move.
		must(t, os.Rename(archive, archive+".away"))
		if pass(tidyEvery); !failing.Load() {
			t.Error("the loss of the archive is not reported")
		}
		must(t, os.Rename(archive+".away", archive))
		pass(22*time.Hour + time.Minute)
		older.holds(t, [4]int{0, 0, 0, 2})
		newer.holds(t, [4]int{0, 2, 0, 0})
	})
}

func TestHousekeeper_PacksBacklogBeforeArchivingIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		archive := t.TempDir()
		s := newTestShard(t, 1, archive)
		s.growTo(t, 3*journal.PackSegments+2)
		keepHouse(t, config.Storage{LocalBytes: 1, Archive: config.Archive{Folder: archive, AfterHours: 24}}, s)
		pass(time.Second)
		s.holds(t, [4]int{0, 0, 2, 3})
	})
}
