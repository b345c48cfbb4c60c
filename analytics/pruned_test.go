package analytics_test

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/analytics"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// fourDates returns a ledger whose two shards have two deposits on each of four past dates.
func fourDates() (l *ledger, dates []string) {
	l = newLedger(2)
	for range 4 {
		dates = append(dates, l.clock.UTC().Format(time.DateOnly))
		l.add(1, deposits(2)...)
		l.add(2, deposits(2)...)
		l.pass(24 * time.Hour)
	}
	return l, dates
}

// pruneUnevenly makes shard 1 begin in the middle of the first date, and shard 2 of the second.
func pruneUnevenly(l *ledger) {
	l.change(func() { l.now.shards[0].prunedTo, l.now.shards[1].prunedTo = 2, 5 })
}

func TestParquet_MarksNoPrunedDate(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		l, dates := fourDates()
		pruneUnevenly(l)
		lake := newWatchedLake(t, l)
		status := runParquet(t, l, lake, nil).Status()
		if marked := slices.Sorted(maps.Keys(lake.markers)); !slices.Equal(marked, dates[2:]) || !status.OK || status.Sinks[1].Gaps != 1 {
			t.Errorf("of %v, %v are marked complete: %+v", dates, marked, status)
		}
		note, err := objectstore.ReadAll(t.Context(), lake, "gaps/2-0000000000000005.json")
		if want := fmt.Sprintf(`"pruned":true,"begins_ms":%d`, l.state().shards[1].records[5].GetTimeMs()); !strings.Contains(string(note), want) {
			t.Errorf("the gap is recorded as %q: %v", note, err)
		}
	})
}

func TestParquet_ALostBookmarkIsNoGap(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		l, _ := fourDates()
		lake := newWatchedLake(t, l)
		runParquet(t, l, lake, nil)
		pruneUnevenly(l)
		lake.lose("cursors/2")
		lake.lose("complete")
		if status := runParquet(t, l, lake, nil).Status(); !status.OK || status.Sinks[1].Gaps != 0 {
			t.Errorf("a directory that has every event has the status %+v", status)
		}
		lake.verifyFinished()
	})
}

func TestBatch_AGapSaysThatItIsPruned(t *testing.T) {
	l, _ := fourDates()
	pruneUnevenly(l)
	res, _, err := l.respond(&edgereelv1.Cursor{Shard: 2}, false)
	check(t, err)
	gap := analytics.Batch{FollowResponse: res}.Messages()[0]
	want := map[string]string{"from_seq": "1", "pruned": "true", "begins_ms": strconv.FormatInt(res.GetPruned().GetBeginsMs(), 10)}
	if gap.GetKind() != "gap" || !maps.Equal(gap.GetDetails(), want) {
		t.Errorf("the message is %v", gap)
	}
}
