package analytics_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/parquetsink"
	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

// fillDate writes three files for each of two shards without merging them, and ends the date.
func fillDate(t *testing.T, l *ledger, lake *watchedLake) {
	t.Helper()
	sink := parquetsink.New(lake, 0)
	sink.Compact = new(false)
	_, stop := start(t, analytics.Pipeline{Name: "parquet", Feed: l, Sink: sink})
	defer stop()
	for range 3 {
		l.add(1, "deposit", "block")
		l.add(2, "deposit")
		pause(t, time.Second)
	}
	l.pass(24 * time.Hour)
	pause(t, 3*time.Minute)
}

func runParquet(t *testing.T, l *ledger, store objectstore.Exclusive, compact *bool) *analytics.Service {
	t.Helper()
	sink := parquetsink.New(store, 0)
	sink.Compact = compact
	service, stop := start(t, analytics.Pipeline{Name: "parquet", Feed: l, Sink: sink})
	defer stop()
	pause(t, 8*time.Minute)
	return service
}

// dyingStore fails permanently after some writes.
type dyingStore struct {
	objectstore.Exclusive

	left *atomic.Int64
}

func (s dyingStore) Create(ctx context.Context, name string, data []byte) error {
	if s.left.Add(-1) < 0 {
		return errKilled
	}
	return s.Exclusive.Create(ctx, name, data)
}

func (s dyingStore) Delete(ctx context.Context, name string) error {
	if s.left.Add(-1) < 0 {
		return errKilled
	}
	return s.Exclusive.Delete(ctx, name)
}

// The lake checks after every write that no event is there twice, and that no marked date lacks one.
func TestParquet_MergeSurvivesCrashes(t *testing.T) {
	for first, restore := range []bool{false, true} {
		for writes, crashed := int64(1+tier.Size(2, 0)*first), true; crashed; writes += tier.Size(tier.Small[int64](12, 4), 1) {
			inVirtualTime(t, func(t *testing.T) {
				l := newLedger(2)
				lake, left := newWatchedLake(t, l), new(atomic.Int64)
				fillDate(t, l, lake)
				left.Store(writes)
				service := runParquet(t, l, dyingStore{lake, left}, nil)
				if crashed = left.Load() < 0; crashed == service.Status().OK || !crashed && writes < 12 {
					t.Fatalf("after %d writes: %+v", writes, service.Status())
				}
				if restore {
					l.restore(l.states()[4]) // into the middle of the merged files
				}
				runParquet(t, l, lake, nil)
				lake.verifyFinished()
			})
		}
	}
}

func TestParquet_LateEventsAndAddedShards(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		l := newLedger(2)
		lake := newWatchedLake(t, l)
		fillDate(t, l, lake)
		backup := l.state()
		l.add(1, "deposit")
		for _, change := range []func(){
			func() { l.addLate(1, 24*time.Hour) },
			func() { l.pass(time.Minute) }, // the merged file now surrounds a row of the next date
			func() { l.restore(backup) },
			func() { l.addShard(); l.add(3, "deposit"); l.pass(72 * time.Hour) },
			func() { check(t, lake.Delete(t.Context(), "cursors/1")) },
			func() { l.change(func() { l.now.shards[1].prunedTo = uint64(len(l.now.shards[1].records)) }) }, // past its last event
		} {
			change()
			if status := runParquet(t, l, lake, nil).Status(); !status.OK {
				t.Errorf("the status is %+v", status)
			}
			lake.verifyFinished()
		}
		if len(lake.markers) != 4 || len(storedIDs(t, lake, "void/")) != 3 {
			t.Errorf("want four markers, of which two are empty, and three void events; got %v", lake.markers)
		}
	})
}

func TestParquet_CompactsADirectoryOfV030OnlyOnRequest(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		l := newLedger(2)
		lake := newWatchedLake(t, l)
		check(t, lake.Put(t.Context(), "cursors/format", strings.NewReader("1\n")))
		fillDate(t, l, lake)
		if runParquet(t, l, lake, nil); len(lake.files) != 6 || len(lake.markers) != 1 {
			t.Errorf("the files are %v, and the markers %v", lake.names(""), lake.markers)
		}
		runParquet(t, l, lake, new(true))
		lake.verifyFinished()
	})
}

// A merge must keep every value and NULL, also in a file that lacks a newer column.
func TestParquet_MergedFilesInDuckDB(t *testing.T) {
	duckDB, dir := servers.DuckDB(t), newDir(t)
	query := func(t *testing.T, sql string) string {
		command := exec.CommandContext(t.Context(), duckDB, "-csv", "-noheader", "-nullvalue", "NULL", "-c", sql)
		command.Dir, command.Stderr = filepath.Dir(dir.Root), t.Output()
		out, err := command.Output()
		check(t, err)
		return string(out)
	}
	check(t, os.Symlink(dir.Root, filepath.Join(filepath.Dir(dir.Root), "lake")))
	const everything = "SELECT * FROM read_parquet('lake/events/*/*.parquet', union_by_name = true) ORDER BY shard, seq"
	var before string
	inVirtualTime(t, func(t *testing.T) {
		l := newLedger(2)
		lake := newWatchedLake(t, l)
		lake.Dir = dir
		l.change(func() { l.record(1, "block", l.clock).Details = map[string]string{"blocks_play": "true"} })
		fillDate(t, l, lake)
		old := "lake/" + lake.names("")[1]
		query(t, fmt.Sprintf(`SET VARIABLE c = (SELECT decode(value) FROM parquet_kv_metadata('%[1]s') WHERE key = 'edgereel.cursor');
			COPY (SELECT * EXCLUDE (casino_round) FROM read_parquet('%[1]s', hive_partitioning = false)) TO '%[1]s' (KV_METADATA {'edgereel.cursor': getvariable('c')})`, old))
		before = query(t, everything)
		runParquet(t, l, lake, nil)
		lake.verifyFinished()
	})
	if after := query(t, everything); after != before || !strings.Contains(after, "blocks_play") {
		t.Errorf("before the merge:\n%safter it:\n%s", before, after)
	}
	if got := query(t, regexp.MustCompile("(?s)```sql\n(.*?)```").FindStringSubmatch(guide(t))[1]); !strings.HasSuffix(got, ",10\n") {
		t.Errorf("the guide's query returns %q", got)
	}
}

func TestParquet_IDsTakeHalfTheirLength(t *testing.T) {
	store, h := newDir(t), newHistory(3000)
	for _, e := range h.events {
		e.TimeMs = 1
	}
	check(t, copyToParquet(t.Context(), h, store, time.Hour))
	names, err := filepath.Glob(store.Root + "/events/*/*.parquet")
	check(t, err)
	data, err := os.ReadFile(names[0])
	check(t, err)
	file, err := parquet.OpenFile(bytes.NewReader(data), int64(len(data)))
	check(t, err)
	column := file.Metadata().RowGroups[0].Columns[1].MetaData
	size := float64(column.TotalCompressedSize) / float64(column.NumValues)
	if t.Logf("%v takes %.1f bytes in each of %d rows", column.PathInSchema, size, column.NumValues); column.PathInSchema[0] != "id" || size > 36 {
		t.Fail()
	}
}
