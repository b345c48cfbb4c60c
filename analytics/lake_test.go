package analytics_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/edgereel/edgereel/storage/objectstore"
)

type lakeRow struct {
	ID    string `parquet:"id"`
	Shard int32  `parquet:"shard"`
	Epoch int32  `parquet:"epoch"`
}

// watchedLake is a directory that checks, after every single write, what a reader would get.
type watchedLake struct {
	objectstore.Dir

	t      *testing.T
	ledger *ledger

	mu    sync.Mutex
	files map[string][]lakeRow
	// markers maps a complete date to its files.
	markers map[string][]string
}

func newWatchedLake(t *testing.T, l *ledger) *watchedLake {
	return &watchedLake{Dir: newDir(t), t: t, ledger: l, files: map[string][]lakeRow{}, markers: map[string][]string{}}
}

func (w *watchedLake) Put(ctx context.Context, name string, r io.Reader) error {
	return w.watch(name, func() error { return w.Dir.Put(ctx, name, r) })
}

func (w *watchedLake) Create(ctx context.Context, name string, data []byte) error {
	return w.watch(name, func() error { return w.Dir.Create(ctx, name, data) })
}

func (w *watchedLake) Delete(ctx context.Context, name string) error {
	return w.watch(name, func() error { return w.Dir.Delete(ctx, name) })
}

func (w *watchedLake) lose(dir string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	check(w.t, os.RemoveAll(filepath.Join(w.Root, dir)))
	check(w.t, os.MkdirAll(w.Root, 0o700))
	if dir == "" {
		clear(w.files)
	}
	if dir == "" || dir == "complete" {
		clear(w.markers)
	}
}

func (w *watchedLake) watch(name string, write func() error) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := write(); err != nil {
		return err
	}
	if err := w.examine(name); err != nil && !w.t.Failed() {
		w.t.Errorf("after the change to %s: %v", name, err)
	}
	return nil
}

func (w *watchedLake) examine(name string) error {
	data, missing := os.ReadFile(filepath.Join(w.Root, name))
	if file, ok := strings.CutPrefix(name, "complete/"); ok {
		date := strings.TrimSuffix(file, ".json")
		if delete(w.markers, date); missing != nil {
			return nil //nolint:nilerr // the marker was deleted
		}
		var marker struct{ Files []string }
		if err := json.Unmarshal(data, &marker); err != nil {
			return err
		}
		w.markers[date] = marker.Files
		return w.examineComplete(date)
	}
	dir, ok := strings.CutPrefix(name, "events/date=")
	if !ok {
		return nil
	}
	if delete(w.files, name); missing == nil {
		rows, err := parquet.Read[lakeRow](bytes.NewReader(data), int64(len(data)))
		if w.files[name] = rows; err != nil {
			return err
		}
	}
	if ids := w.ids("events/", 0); len(slices.Compact(slices.Clone(ids))) != len(ids) {
		return fmt.Errorf("an event is stored twice in %v", w.names("events/"))
	}
	if date, _, _ := strings.Cut(dir, "/"); w.markers[date] != nil {
		return w.examineComplete(date)
	}
	return nil
}

func (w *watchedLake) names(prefix string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(w.files)), func(name string) bool { return !strings.HasPrefix(name, prefix) })
}

// ids returns the sorted events of a shard, or of all for 0.
func (w *watchedLake) ids(prefix string, shard int) (ids []string) {
	for _, name := range w.names(prefix) {
		for _, r := range w.files[name] {
			if shard == 0 || int(r.Shard) == shard {
				ids = append(ids, r.ID)
			}
		}
	}
	return sorted(ids)
}

func dateOf(e *event) string { return time.UnixMilli(e.GetTimeMs()).UTC().Format(time.DateOnly) }

// examineComplete checks that a date has what each shard of one cluster had at some moment after
// that date. The sink cannot know of a restore or a late event before it has read it.
func (w *watchedLake) examineComplete(date string) error {
	dir, states := "events/date="+date+"/", w.ledger.states()
	if !slices.Equal(w.markers[date], w.names(dir)) {
		return fmt.Errorf("the marker lists %v, but the files are %v", w.markers[date], w.names(dir))
	}
	shards, matched := len(states[len(states)-1].shards), map[string]map[int]bool{}
	for shard := 1; shard <= shards; shard++ {
		stored := w.ids(dir, shard)
		for _, state := range states {
			var want []*event
			if shard <= len(state.shards) {
				j := state.shards[shard-1]
				if dateOf(j.records[len(j.records)-1]) <= date {
					continue
				}
				want = slices.DeleteFunc(j.events(), func(e *event) bool { return dateOf(e) != date })
			} else if records := state.shards[0].records; dateOf(records[len(records)-1]) <= date {
				continue
			}
			if slices.Equal(stored, sorted(idsOf(want))) {
				if matched[state.cluster] == nil {
					matched[state.cluster] = map[int]bool{}
				}
				if matched[state.cluster][shard] = true; len(matched[state.cluster]) == shards {
					return nil
				}
			}
		}
	}
	return fmt.Errorf("%s is marked complete, but its rows are right only for %v", date, matched)
}

// verifyFinished checks that the lake equals the ledger, and that past dates are compacted and marked.
func (w *watchedLake) verifyFinished() {
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	state, open := w.ledger.state(), "9999"
	wantIDs(w.t, "the lake", w.ids("events/", 0), sorted(idsOf(state.events())))
	for _, j := range state.shards {
		open = min(open, dateOf(j.records[len(j.records)-1]))
	}
	for _, e := range state.events() {
		files, marked := w.markers[dateOf(e)]
		own := fmt.Sprintf("/%d-%d-", e.GetShard(), e.GetEpoch())
		if files = slices.DeleteFunc(slices.Clone(files), func(name string) bool { return !strings.Contains(name, own) }); marked != (dateOf(e) < open) || marked && len(files) != 1 {
			w.t.Fatalf("%s: marked is %t with the files %v, and the first open date is %s", dateOf(e), marked, files, open)
		}
	}
}
