package experiment

import (
	"math"
	"slices"
	"time"

	"github.com/edgereel/edgereel/audit/history"
)

// period is a time from one Unix nanosecond up to, but not including, another.
type period struct{ from, until int64 }

func (p period) has(at int64) bool      { return p.from <= at && at < p.until }
func (p period) overlaps(q period) bool { return p.from < q.until && q.from < p.until }
func (p period) length() time.Duration  { return time.Duration(p.until - p.from) }

// never is the end of a wait that no response ended.
const never = math.MaxInt64

// waiter is a player with all of their waits. Every recovery time and gap comes from these.
type waiter struct {
	shard uint32
	waits []period
}

// addsPlayers reports whether a fault brings its own players. They are part of the fault, and
// may rightly be refused, so their waits do not count.
func addsPlayers(fault string) bool {
	return slices.Contains([]string{"overload", "double_submit", "module_trap", "module_runaway"}, fault)
}

// waiters returns the scenario's own players. records must be sorted by return time.
func waiters(t *Timeline, records []history.Record) (all []waiter) {
	guestsFrom := int64(never)
	for _, e := range t.Events {
		if e.Kind == EventInject && addsPlayers(e.Fault) {
			guestsFrom = min(guestsFrom, e.AtNS)
		}
	}
	calls, plays := map[string][]*history.Record{}, map[string]bool{}
	for i := range records {
		r := &records[i]
		if !r.Mutating() {
			continue // The runner also reads from faulty nodes, which a player's client would leave.
		}
		calls[r.Wallet] = append(calls[r.Wallet], r)
		if r.CallNS < guestsFrom && (r.Kind == history.KindPlay || r.Kind == history.KindOpenSession) {
			plays[r.Wallet] = true
		}
	}
	for wallet := range plays {
		all = append(all, newWaiter(calls[wallet]))
	}
	return all
}

// served reports whether a call was applied, or refused as a healthy cluster may refuse it.
func served(r *history.Record) bool {
	return r.Effect == history.Applied || r.Effect == history.NotApplied && (r.Code == "insufficient_funds" || r.Kind == history.KindWithdraw)
}

// newWaiter finds the wait that began with each call of a player. After a failure, the player
// waits until a call of the same kind or a game step is served, so a cluster that refuses quickly
// or serves only payments has not recovered. Failing that, the wait ends when the player leaves.
func newWaiter(calls []*history.Record) waiter {
	w := waiter{waits: make([]period, len(calls))}
	nextServed, left := map[string]int64{}, int64(never)
	for i, r := range slices.Backward(calls) {
		if served(r) {
			nextServed[r.Kind], w.shard = r.ReturnNS, max(w.shard, r.Shard)
		}
		if _, playsOn := nextServed[history.KindPlay]; !playsOn && left == never && r.Kind == history.KindCloseSession && r.Effect == history.Applied {
			left = r.ReturnNS
		}
		w.waits[i] = period{r.CallNS, left}
		for _, kind := range []string{r.Kind, history.KindPlay} {
			if at, ok := nextServed[kind]; ok {
				w.waits[i].until = min(w.waits[i].until, at)
			}
		}
	}
	return w
}

// during returns the waits that were in progress within a period, cut off at its end. They keep
// their beginning, so that a series of faults cannot divide one long wait into short ones.
func (w waiter) during(p period) (waits []period) {
	for _, wait := range w.waits {
		if wait.overlaps(p) {
			waits = append(waits, period{wait.from, min(wait.until, p.until)})
		}
	}
	return waits
}
