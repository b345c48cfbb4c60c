package experiment

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestRecoveryTime(t *testing.T) {
	ok := func(call, ret float64) history.Record { return op("p", call, ret, history.Applied) }
	refused := func(call float64, code string) history.Record {
		r := op("p", call, call+0.25, history.NotApplied)
		r.Code = code
		return r
	}
	as := func(kind string, r history.Record) history.Record {
		r.Kind = kind
		return r
	}
	type calls = []history.Record
	for name, tc := range map[string]struct {
		calls             calls
		firstMS, secondMS float64
		never             int
	}{
		"a draining node still responds": {calls{ok(10, 10.25), ok(10.5, 17)}, 6500, 0, 0},
		"pauses do not count":            {calls{ok(13, 13.25), ok(28, 28.5)}, 250, 500, 0},
		"the return stalls":              {calls{ok(11, 11.25), ok(16, 19)}, 3000, 0, 0},
		"a wait spans two faults":        {calls{ok(11, 27)}, 9000, 16000, 0},
		"quick refusals":                 {calls{refused(11, "x"), refused(13, "x"), ok(14, 14.5)}, 3500, 0, 0},
		"only payments are served":       {calls{refused(11, "x"), as(history.KindDeposit, ok(12, 12.5)), ok(14, 15)}, 4000, 0, 0},
		"a slow deposit":                 {calls{as(history.KindDeposit, ok(11, 16))}, 5000, 0, 0},
		"a read from the faulty node":    {calls{as(history.KindRead, ok(11, 16))}, 0, 0, 0},
		"a rightful refusal":             {calls{refused(11, "insufficient_funds"), ok(18, 18.125)}, 250, 0, 0},
		"a new session":                  {calls{refused(11, "x"), as(history.KindCloseSession, ok(12, 13)), ok(14, 15)}, 4000, 0, 0},
		"the player leaves":              {calls{refused(26, "x"), as(history.KindCloseSession, ok(28, 29))}, 0, 3000, 0},
		"served once and never again":    {calls{ok(20, 20.5), op("p", 21, 23, history.Unknown)}, 0, 9000, 1},
	} {
		r := &Result{Records: append(calls{ok(1, 9)}, tc.calls...), Timeline: Timeline{EndedNS: seconds(30), Events: []Event{
			{AtNS: seconds(10), Kind: EventInject, ID: 1}, {AtNS: seconds(15), Kind: EventHeal, ID: 1}, {AtNS: seconds(20), Kind: EventInject, ID: 2},
		}}}
		r.measureFaults()
		if f := r.Faults; f[0].RTO.MaxMS != tc.firstMS || f[1].RTO.MaxMS != tc.secondMS || f[1].NeverAcked != tc.never {
			t.Errorf("%s: %+v", name, f)
		}
	}
}

// Generated runs have a resolution of one tick.
const (
	tick     = int64(100 * time.Millisecond)
	runTicks = 400
)

// drawCalls generates a player's calls. Some are slow, and failures come in streaks.
func drawCalls(rng *rand.Rand, wallet string, from int64) (calls []history.Record) {
	kinds := []string{history.KindPlay, history.KindPlay, history.KindRead, history.KindDeposit, history.KindWithdraw}
	failures := []string{history.Unknown, history.NotApplied, history.NotAppliedRetryable}
	kind, failing, shard := history.KindOpenSession, false, 1+rng.Uint32N(3)
	for at := from; ; kind = kinds[rng.IntN(len(kinds))] {
		r := history.Record{Wallet: wallet, Kind: kind, Effect: history.Applied, Shard: shard, CallNS: at * tick}
		if at += 1 + rng.Int64N(3); rng.IntN(25) == 0 {
			at += rng.Int64N(150)
		}
		if at >= runTicks {
			return calls
		}
		if failing = failing != (rng.IntN(8) == 0); failing && rng.IntN(4) > 0 {
			r.Effect, r.Shard = failures[rng.IntN(len(failures))], 0
		}
		r.ReturnNS = at * tick
		calls, at = append(calls, r), at+rng.Int64N(12)
	}
}

// stopwatch reads a history naively. It follows a player tick by tick, and notes for how many
// ticks they have been waiting at the end of each.
func stopwatch(calls []history.Record) (shown [runTicks]int64) {
	running := map[string]int64{}
	for now := range int64(runTicks) {
		for _, r := range calls {
			if r.ReturnNS == now*tick && (r.Effect == history.Applied || r.Effect == history.NotApplied && r.Kind == history.KindWithdraw) {
				if delete(running, r.Kind); r.Kind == history.KindPlay {
					clear(running)
				}
			}
			if r.CallNS == now*tick && r.Kind != history.KindRead && running[r.Kind] == 0 {
				running[r.Kind] = 0
			}
		}
		for kind := range running {
			running[kind]++
			shown[now] = max(shown[now], running[kind])
		}
	}
	return shown
}

// Each kind of fault is followed by two random ones, which may overlap it.
func TestRecoveryTime_MatchesAStopwatch(t *testing.T) {
	names, faults := scenario.FaultNames(), scenario.Faults()
	for n, name := range names {
		for seed := range uint64(tier.Size(20, 500)) {
			rng := rand.New(rand.NewPCG(seed, uint64(n)))
			e := &evidence{scenario: &scenario.Scenario{}, timeline: Timeline{EndedNS: runTicks * tick, Cluster: &Cluster{}}}
			var watches [][runTicks]int64
			for p := range 4 {
				calls := drawCalls(rng, fmt.Sprint("player-", p), rng.Int64N(10))
				e.records, watches = append(e.records, calls...), append(watches, stopwatch(calls))
			}
			starts, heals := [4]int64{3: runTicks}, [3]int64{}
			at := int64(10)
			for i, fault := range []string{name, names[rng.IntN(len(names))], names[rng.IntN(len(names))]} {
				at += 1 + rng.Int64N(90)
				starts[i] = at
				e.timeline.Events = append(e.timeline.Events, Event{AtNS: at * tick, Kind: EventInject, ID: i + 1, Fault: fault})
				if faults[fault].Lasts {
					heals[i] = at + 1 + rng.Int64N(100)
					e.timeline.Events = append(e.timeline.Events, Event{AtNS: heals[i] * tick, Kind: EventHeal, ID: i + 1, Fault: fault})
				}
				if guestCount(scenario.Injection{Fault: faults[fault], With: map[string]string{"players": "1"}}) > 0 {
					funded := history.Record{Wallet: fmt.Sprint("guest-", i), Kind: history.KindDeposit, Effect: history.Applied}
					e.records = append(append(e.records, funded), drawCalls(rng, funded.Wallet, at)...)
				}
			}
			e.records = inOrder(e.records)
			r, err := e.judge(t.Context())
			if err != nil || len(r.Faults) != 3 {
				t.Fatalf("%+v, %v", r, err)
			}
			var overall int64
			for i, f := range r.Faults {
				var want []float64
				for _, shown := range watches {
					overall = max(overall, slices.Max(shown[starts[0]:]))
					if longest := slices.Max(shown[starts[i]:max(starts[i+1], heals[i])]); longest > 0 {
						want = append(want, float64(100*longest))
					}
				}
				var longestGap float64
				for _, g := range f.Shards {
					longestGap = max(longestGap, g.FaultMS, g.ReturnMS)
				}
				if slices.Sort(want); !slices.Equal(f.WaitsMS, want) || longestGap != f.RTO.MaxMS {
					t.Fatalf("%s, seed %d: got %+v, want waits of %v ms", name, seed, f, want)
				}
			}
			if r.RTO.MaxMS != float64(100*overall) {
				t.Fatalf("%s, seed %d: got %+v, but a player waited %d ms", name, seed, r.RTO, 100*overall)
			}
		}
	}
}

// A run of v0.1.0 is judged by its longest wait, even if a response followed the injection.
func TestVerify_RecoveryTimeOfAnOldRun(t *testing.T) {
	for _, margin := range []time.Duration{-time.Millisecond, time.Millisecond} {
		f := copyRun(t, releasedRun)
		var from int64
		f.event(EventInject, func(e *Event) bool {
			e.AtNS -= seconds(0.4) // as if the kill had been slow to take effect
			from = e.AtNS
			return true
		})
		records, err := runDir(f.dir).history()
		f.must(err)
		var longest time.Duration
		for _, r := range records {
			if r.ReturnNS > from {
				longest = max(longest, time.Duration(r.ReturnNS-r.CallNS))
			}
		}
		f.scenario("length:", fmt.Sprintf("slo: {rto_max: %s}\nlength:", longest+margin))
		r, err := Verify(t.Context(), f.dir)
		f.must(err)
		if r.RTO.MaxMS != milliseconds(longest) || (r.Verdict == Pass) != (margin > 0) {
			t.Errorf("the longest call took %s, and the limit is %s more: %s %q, %+v", longest, margin, r.Verdict, r.Reasons, r.RTO)
		}
	}
}
