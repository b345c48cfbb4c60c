package analytics_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/parquetsink"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/storage/objectstore/target"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

func newDir(t *testing.T) objectstore.Dir {
	t.Helper()
	return objectstore.Dir{Root: t.TempDir(), Sync: func(*os.File) error { return nil }}
}

var errKilled = errors.New("killed")

// mortalStore fails directly after a number of writes, as if its process had been killed.
type mortalStore struct {
	objectstore.Exclusive

	writes int
}

func (s *mortalStore) after(err error) error {
	if s.writes--; s.writes <= 0 {
		return errKilled
	}
	return err
}

func (s *mortalStore) Put(ctx context.Context, name string, r io.Reader) error {
	return s.after(s.Exclusive.Put(ctx, name, r))
}

func (s *mortalStore) Create(ctx context.Context, name string, data []byte) error {
	return s.after(s.Exclusive.Create(ctx, name, data))
}

func (s *mortalStore) Delete(ctx context.Context, name string) error {
	return s.after(s.Exclusive.Delete(ctx, name))
}

func copyToParquet(ctx context.Context, h history, store objectstore.Exclusive, flushInterval time.Duration) error {
	sink := parquetsink.New(store, flushInterval)
	if err := sink.Prepare(ctx, []uint32{1}); err != nil {
		return err
	}
	return h.copyTo(ctx, sink)
}

// compete runs two instances that keep being killed, and that end their files at different events.
func compete(t *testing.T, h history, store objectstore.Exclusive) {
	t.Helper()
	var instances sync.WaitGroup
	for _, flushInterval := range []time.Duration{0, time.Hour} {
		instances.Go(func() {
			err, own := errKilled, h
			for errors.Is(err, errKilled) || errors.Is(err, analytics.ErrCursorMoved) {
				own.batchSize = 3 + rand.Uint64N(12)
				err = copyToParquet(t.Context(), own, &mortalStore{store, 2 + rand.N(6)}, flushInterval)
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
	instances.Wait()
}

// storedIDs returns the events under a prefix, in the order of epoch and sequence.
func storedIDs(t *testing.T, store objectstore.Store, prefix string) (ids []string) {
	t.Helper()
	type row struct {
		ID    string `parquet:"id"`
		Epoch int32  `parquet:"epoch"`
		Seq   int64  `parquet:"seq"`
	}
	var all []row
	for object, err := range store.List(t.Context(), prefix, "") {
		check(t, err)
		data, err := objectstore.ReadAll(t.Context(), store, object.Name)
		check(t, err)
		rows, err := parquet.Read[row](bytes.NewReader(data), int64(len(data)))
		check(t, err)
		all = append(all, rows...)
	}
	slices.SortFunc(all, func(a, b row) int { return cmp.Or(cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.Seq, b.Seq)) })
	for _, r := range all {
		ids = append(ids, r.ID)
	}
	return ids
}

func checkExactlyOnce(t *testing.T, store objectstore.Exclusive) {
	t.Helper()
	a := newHistory(60)
	compete(t, a, store)
	wantIDs(t, "events", storedIDs(t, store, "events/"), a.ids())

	b := a.restored(30, "b", 70)
	compete(t, b, store)
	wantIDs(t, "events after a restore", storedIDs(t, store, "events/"), b.ids())
	wantIDs(t, "void events", storedIDs(t, store, "void/"), a.ids()[30:])

	c := a.restored(40, "c", 50)
	compete(t, c, store)
	wantIDs(t, "events after a second restore of the same backup", storedIDs(t, store, "events/"), c.ids())

	check(t, store.Delete(t.Context(), "cursors/1"))
	compete(t, c, store)
	wantIDs(t, "events after the loss of the bookmark", storedIDs(t, store, "events/"), c.ids())
}

func TestParquet_ExactlyOnce(t *testing.T) {
	for range tier.Size(1, 40) {
		checkExactlyOnce(t, newDir(t))
	}
}

func TestLong_ParquetOnS3(t *testing.T) {
	tier.Long(t)
	store, err := target.OpenExclusive(servers.Start(t))
	check(t, err)
	defer store.Close()
	checkExactlyOnce(t, store)
}

func TestParquet_VoidsAFileBeyondTheBookmark(t *testing.T) {
	store, a := newDir(t), newHistory(20)
	check(t, copyToParquet(t.Context(), newHistory(10), store, time.Hour))
	if err := copyToParquet(t.Context(), a, &mortalStore{store, 2}, time.Hour); !errors.Is(err, errKilled) {
		t.Fatal(err)
	}
	b := a.restored(10, "b", 15)
	check(t, copyToParquet(t.Context(), b, store, time.Hour))
	wantIDs(t, "events", storedIDs(t, store, "events/"), b.ids())
	wantIDs(t, "void events", storedIDs(t, store, "void/"), a.ids()[10:])
}

// The first restore went back too far, and the sink dies at each step of following it.
func TestParquet_SecondRestoreBringsVoidEventsBack(t *testing.T) {
	for writes, err := 1, errKilled; errors.Is(err, errKilled); writes++ {
		store, a := newDir(t), newHistory(20)
		for _, length := range []int{10, 15, 20} {
			check(t, copyToParquet(t.Context(), newHistory(length), store, time.Hour))
		}
		if err = copyToParquet(t.Context(), a.restored(10, "b", 15), &mortalStore{store, writes}, time.Hour); !errors.Is(err, errKilled) {
			check(t, err)
		}
		c := a.restored(20, "c", 25)
		result := analytics.ErrCursorMoved
		for errors.Is(result, analytics.ErrCursorMoved) { // it skips the files that were not voided
			result = copyToParquet(t.Context(), c, store, time.Hour)
		}
		check(t, result)
		wantIDs(t, fmt.Sprintf("events after %d writes", writes), storedIDs(t, store, "events/"), c.ids())
	}
}

type overwritingStore struct{ objectstore.Dir }

func (s overwritingStore) Create(ctx context.Context, name string, data []byte) error {
	return s.Put(ctx, name, bytes.NewReader(data))
}

func TestParquet_NeedsConditionalWrites(t *testing.T) {
	if err := copyToParquet(t.Context(), newHistory(1), overwritingStore{newDir(t)}, 0); err == nil || !strings.Contains(err.Error(), "If-None-Match") {
		t.Errorf("got %v", err)
	}
}

func TestParquet_DuckDB(t *testing.T) {
	store, h := newDir(t), newHistory(30)
	part := &edgereelv1.JackpotContribution{Pool: "gold", Amount: &edgereelv1.JackpotAmount{Minor: 1, Micros: 750_000}}
	h.events[0].JackpotContributions, h.events[2].Jackpot = []*edgereelv1.JackpotContribution{part, part}, &edgereelv1.JackpotPrize{Pool: "gold", Tier: "mini", PrizeMinor: 9}
	query := func(sql string) string {
		command := exec.CommandContext(t.Context(), servers.DuckDB(t), "-csv", "-noheader", "-c", sql)
		command.Dir, command.Stderr = store.Root, t.Output()
		out, err := command.Output()
		check(t, err)
		return strings.Join(strings.Fields(string(out)), " ")
	}
	sink := parquetsink.New(store, time.Hour)
	check(t, sink.Prepare(t.Context(), []uint32{1}))
	check(t, h.copyTo(t.Context(), sink))
	got := query(`SELECT date, count(*), sum(cost_minor), count(round), max(epoch_ms(time)), max(details['cluster'])
		FROM 'events/*/*.parquet' GROUP BY ALL ORDER BY date`)
	if want := "1970-01-01,23,276,0,82800000,a 1970-01-02,7,189,0,108000000,a"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	got = query(`SELECT sum(jackpot_contribution_minor + jackpot_contribution_micros / 1e6), max(jackpot_tier), sum(jackpot_prize_minor)
		FROM 'events/*/*.parquet' WHERE jackpot_pool = 'gold'`)
	if want := "3.5,mini,9"; got != want {
		t.Errorf("the pool has %s, want %s", got, want)
	}

	columns := strings.Fields(query(`SELECT column_name FROM (DESCRIBE FROM 'events/*/*.parquet')`))
	renamed := map[string]string{"time_ms": "time", "grant": "grant_id", "jackpot": "jackpot_prize_minor", "jackpot_contributions": "jackpot_contribution_minor"}
	fields := h.events[0].ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		name := string(fields.Get(i).Name())
		if name != "output" && !slices.Contains(columns, cmp.Or(renamed[name], name)) {
			t.Errorf("the field %s has no column", name)
		}
	}

	gap := h.next(&edgereelv1.Cursor{Shard: 1, Seq: 30})
	gap.Gap, gap.Cursor.Seq = &edgereelv1.SequenceRange{FromSeq: 31, ToSeq: 40}, 40
	check(t, sink.Write(t.Context(), gap))
	if note, err := objectstore.ReadAll(t.Context(), store, "gaps/1-0000000000000040.json"); !bytes.Contains(note, []byte(`"from_seq":31`)) {
		t.Errorf("the gap is recorded as %q: %v", note, err)
	}
}

func BenchmarkParquet(b *testing.B) {
	h := newHistory(200_000)
	h.batchSize = 4096
	for _, e := range h.events {
		e.TimeMs = 1
	}
	b.ReportAllocs()
	for b.Loop() {
		if err := copyToParquet(b.Context(), h, objectstore.Dir{Root: b.TempDir()}, time.Hour); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.N*len(h.events))/b.Elapsed().Seconds(), "events/s")
}
