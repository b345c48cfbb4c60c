package report

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/chaos/experiment"
	"github.com/edgereel/edgereel/chaos/scenario"
)

// longWait is the wait above which the charts show a write as held up.
const longWait = time.Second

type period struct {
	fromNS, toNS int64
	label        string
}

// faultPeriods returns the time of each fault. A lasting one that was not healed continues until the end.
func faultPeriods(t experiment.Timeline) (all []period) {
	index, faults := map[int]int{}, scenario.Faults()
	for _, e := range t.Events {
		if i, injected := index[e.ID]; injected && e.Kind == experiment.EventHeal {
			all[i].toNS = e.AtNS
		} else if e.Kind == experiment.EventInject {
			index[e.ID] = len(all)
			all = append(all, period{e.AtNS, t.EndedNS, e.Fault + " " + strings.Join(e.Nodes, ", ")})
			if f := faults[e.Fault]; f != nil && !f.Lasts {
				all[len(all)-1].toNS = e.AtNS
			}
		}
	}
	return all
}

// outagePeriods returns the times at which writes were requested, but none was acknowledged for
// longer than longWait. records must be sorted by return time.
func outagePeriods(records []history.Record) (all []period) {
	// The records are read backwards. askedNS is the earliest call among those that were read, and
	// untilNS is the next acknowledgement, or the last failure if there is none.
	askedNS, untilNS := int64(math.MaxInt64), int64(0)
	since := func(ackedNS int64) {
		fromNS := max(askedNS, ackedNS)
		if length := time.Duration(untilNS - fromNS); length > longWait {
			all = append(all, period{fromNS, untilNS, fmt.Sprintf("no write was acknowledged for %.1f s", length.Seconds())})
		}
	}
	for i := len(records) - 1; i >= 0; i-- {
		r := &records[i]
		if !r.Mutating() || r.Effect == history.NotApplied { // a definite refusal is no wait
			continue
		}
		if r.Effect == history.Applied || untilNS == 0 {
			since(r.ReturnNS)
			untilNS = r.ReturnNS
		}
		askedNS = min(askedNS, r.CallNS)
	}
	since(0)
	slices.Reverse(all)
	return all
}
