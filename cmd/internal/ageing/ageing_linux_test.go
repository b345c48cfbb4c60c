package ageing_test

import (
	"io/fs"
	"os"
	"runtime/debug"
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestMain(m *testing.M) { os.Exit(tier.InMemory(m).Run()) }

// repetitions is how often a short action runs.
const repetitions = 5

// observation is what a cluster of one age costs.
type observation struct {
	costs  map[string]cost
	opened map[string]map[string]int
	// heapBytes is the memory that the started voters keep, and files counts their files. A start
	// cannot list more than those.
	heapBytes, files int64
}

func observe(t *testing.T, s size) observation {
	t.Helper()
	o := observation{costs: map[string]cost{}, opened: map[string]map[string]int{}}
	synctest.Test(t, func(t *testing.T) {
		c := found(t, s.segmentRecords)
		defer c.close()
		a := age(c, s)
		for i, act := range actions() {
			o.costs[act.name] = a.costOf(act)
			o.opened[act.name] = c.opened
			if i == 0 {
				o.heapBytes = liveHeapBytes() - a.closedHeapBytes
				c.must(fs.WalkDir(os.DirFS(c.path("prod")), ".", func(string, fs.DirEntry, error) error { o.files++; return nil }))
			}
		}
	})
	if t.Failed() {
		t.FailNow()
	}
	return o
}

func (a *aged) costOf(act action) cost {
	a.turn = 0
	first := act.prepare(a)
	// The pools start empty and then stay filled, so that the collector does not decide what is allocated.
	liveHeapBytes()
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	lowest := a.measure(first)
	for a.turn = 1; act.short && a.turn < repetitions; a.turn++ {
		for i, n := range a.measure(act.prepare(a)) {
			lowest[i] = min(lowest[i], n)
		}
	}
	return lowest
}

func TestAgeing_TenTimesTheHistory(t *testing.T) {
	tier.CI(t)
	s := tier.Size(size{segmentRecords: 8, packs: 1, wallets: 4, newPayments: 24}, size{segmentRecords: 32, packs: 4, wallets: 64, newPayments: 324})
	young := observe(t, s)
	moreKeyFiles := 9 * int64(s.packs)
	moreSegments := moreKeyFiles * journal.PackSegments
	s.packs *= 10
	old := observe(t, s)
	compare := func(what string, before, after, allowance int64, explanation ...any) {
		t.Logf("%-32s %10d %10d  %.2f", what, before, after, float64(after)/float64(max(before, 1)))
		if 2*(after-allowance) > 3*before {
			t.Errorf("%s: ten times the history costs more than 1.5 times as much %v", what, explanation)
		}
	}
	compare("live heap bytes", young.heapBytes, old.heapBytes, 0)
	compare("files on the voters", young.files, old.files, 3*moreKeyFiles) // each voter keeps every key file
	for _, act := range actions() {
		for _, counter := range append([]int{heapBytes}, act.uses...) {
			if young.costs[act.name][counter] == 0 || old.costs[act.name][counter] == 0 {
				t.Errorf("%s: no %s were counted", act.name, counterNames[counter])
			}
		}
		for counter, name := range counterNames {
			before, after := young.costs[act.name][counter], old.costs[act.name][counter]
			if act.name != fullRead {
				allowance := act.slack[counter] + moreSegments*act.perSegment[counter] + moreKeyFiles*act.perKeyFile[counter]
				compare(act.name+": "+name, before, after, allowance, young.opened[act.name], old.opened[act.name])
				continue
			}
			t.Logf("%-32s %10d %10d", act.name+": "+name, before, after)
			if after < 3*before {
				t.Errorf("the count of %s does not notice ten times the history", name)
			}
		}
		if act.name != fullRead && !wouldNotice(young.costs[act.name], act.slack, young.costs[fullRead], old.costs[fullRead]) {
			t.Errorf("%s costs so much that reading all history would not exceed its limits", act.name)
		}
	}
}

// wouldNotice reports whether an action would open too much if it also read the whole history.
func wouldNotice(action, slack, youngRead, oldRead cost) bool {
	for _, counter := range []int{opens, requests} {
		if 2*(action[counter]+oldRead[counter]-slack[counter]) > 3*(action[counter]+youngRead[counter]) {
			return true
		}
	}
	return false
}
