package analytics_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/parquetsink"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The sink dies at each step of voiding, and a second restore then keeps more of the same files.
func TestParquet_InterruptedVoidingDuplicatesNothing(t *testing.T) {
	tier.CI(t)
	for name, test := range map[string]struct {
		kept, files     int
		merged, setBack bool
	}{
		"inside a file":          {kept: 7, files: 5},
		"inside a merged file":   {kept: 10, files: 2, merged: true},
		"before a merged file":   {kept: 23, files: 2, merged: true},
		"around the next date's": {kept: 20, files: 2, merged: true, setBack: true},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				a, filled := newHistory(34), newDir(t)
				if a.batchSize = 10; test.setBack {
					a.events[25].TimeMs, a.events[26].TimeMs = 1, 1
				}
				check(t, copyToParquet(t.Context(), a, filled, 0))
				if test.merged {
					mergeAll(t, a, parquetsink.New(filled, 0))
				}
				if files, err := filepath.Glob(filled.Root + "/events/*/*"); len(files) != test.files {
					t.Fatalf("the files are %v: %v", files, err)
				}
				b, c := a.restored(test.kept, "b", test.kept+1), a.restored(32, "c", 33)
				for writes, err := 2, errKilled; err != nil; writes++ {
					store := newDir(t)
					check(t, os.CopyFS(store.Root, os.DirFS(filled.Root)))
					if err = copyToParquet(t.Context(), b, &mortalStore{store, writes}, time.Hour); !errors.Is(err, errKilled) {
						check(t, err)
					}
					result := analytics.ErrCursorMoved
					for errors.Is(result, analytics.ErrCursorMoved) {
						result = copyToParquet(t.Context(), c, store, time.Hour)
					}
					check(t, result)
					wantIDs(t, fmt.Sprintf("events after %d writes", writes), storedIDs(t, store, "events/"), c.ids())
				}
			})
		})
	}
}

// mergeAll sends heartbeats from a later date to a sink that has the whole history.
func mergeAll(t *testing.T, h history, sink analytics.Sink) {
	t.Helper()
	check(t, sink.Prepare(t.Context(), []uint32{1}))
	head, err := sink.Cursor(t.Context(), 1)
	check(t, err)
	heartbeat := h.next(head)
	heartbeat.WatermarkMs += (24 * time.Hour).Milliseconds()
	for range 4 {
		check(t, sink.Write(t.Context(), heartbeat))
		pause(t, 10*time.Minute)
	}
}
