package wallet_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

const oneMinuteMS = int64(60_000)

// steppedWorld has walletID(1), and clocks (nowMS) that can step away from the real time.
type steppedWorld struct {
	*world

	realMS int64
}

func newSteppedWorld(t *testing.T, version uint8) *steppedWorld {
	w := &steppedWorld{world: newWorld(t)}
	w.must(&wallet.Activate{Version: version})
	w.open(1, 1e9)
	w.pass(dayMS - w.nowMS%dayMS + 12*hourMS) // noon
	return w
}

func (w *steppedWorld) wait(ms int64) {
	w.realMS, w.nowMS, w.sinceMS = w.realMS+ms, w.nowMS+ms, w.sinceMS+ms
	w.apply(&wallet.Read{})
}

// step commits clocks that have stepped, and continues from a snapshot.
func (w *steppedWorld) step(ms int64) {
	res := w.one(&wallet.Clock{ReadingsMS: []int64{w.nowMS + ms}})
	if w.sinceMS = 0; res.Incident == wallet.ClockJump {
		w.s = restored(w.t, w.s)
		w.must(&wallet.Clock{ReadingsMS: []int64{w.nowMS + ms}}) // a new leader has no measurement against it
	}
	w.nowMS += ms
	w.s = restored(w.t, w.s)
}

// tryRound plays a losing round in a new session, or returns its refusal.
func (w *steppedWorld) tryRound(game string) *wallet.Refusal {
	id := walletID(1)
	session := w.session(id, fmt.Sprint(w.entries), game)
	defer w.must(closing(id, session))
	_, _, err := w.s.PreparePlay(spin(id, session, 1, 10))
	refusal, refused := errors.AsType[*wallet.Refusal](err)
	if !refused {
		w.must(w.play(spin(id, session, 1, 10), outcome{}))
	}
	return refusal
}

// The model knows only the real time. However the clocks step, no wait is shorter than its rule,
// and a player who waits for as long as the refusals say gets a round.
func TestClockSteps_Model(t *testing.T) {
	const cycleMS, switchMS = 2500, 5000
	for seed := range uint64(tier.Size(20, 500)) {
		w, random := newSteppedWorld(t, wallet.Version), rand.New(rand.NewPCG(seed, 93))
		profile := oneGameAtATime(1, switchMS)
		profile.MinCycleMS = cycleMS
		w.must(profile)
		lastGame, lastMS := "", int64(-switchMS)
		for turn := range 60 {
			w.wait(1 + random.Int64N(2000))
			beforeMS := w.s.Head().TimeMS
			switch size := 1100 + random.Int64N([]int64{10_000, 10 * oneMinuteMS, 3 * hourMS}[random.IntN(3)]); random.IntN(8) {
			case 0:
				w.step(size)
			case 1:
				w.step(-size)
			case 2: // during a failover
				w.realMS, w.nowMS, w.sinceMS = w.realMS+50, w.nowMS+50, 0
				w.step(-size * random.Int64N(2))
			case 3:
				w.step(0)
			}
			if offMS := w.nowMS - w.s.ClockMS(); offMS < 0 || offMS > 1 || w.s.Head().TimeMS < beforeMS && beforeMS-w.nowMS <= hourMS {
				t.Fatalf("seed %d, turn %d: dates are off by %d ms, and shard time moved by %d", seed, turn, offMS, w.s.Head().TimeMS-beforeMS)
			}
			game, askedMS, leastMS := []string{"lines", "spins"}[random.IntN(2)], w.realMS, int64(cycleMS)
			if game != lastGame {
				leastMS = switchMS
			}
			for refusal, tries := w.tryRound(game), 0; refusal != nil; refusal, tries = w.tryRound(game), tries+1 {
				if refusal.Resume != nil {
					refusal.RetryAfterMS = refusal.Resume.AtMS - w.nowMS
				}
				if w.wait(refusal.RetryAfterMS + 1); tries > 1 || w.realMS-askedMS > switchMS*10/9+5 {
					t.Fatalf("seed %d, turn %d: waiting %d ms for %v", seed, turn, w.realMS-askedMS, refusal)
				}
			}
			if w.realMS-lastMS < leastMS {
				t.Fatalf("seed %d, turn %d: a round after %d ms, want %d", seed, turn, w.realMS-lastMS, leastMS)
			}
			lastGame, lastMS = game, w.realMS
		}
		if w.wait(10 * (w.s.Head().TimeMS - w.nowMS + 1)); w.s.Head().TimeMS != w.nowMS {
			t.Errorf("seed %d: shard time stays %d ms ahead", seed, w.s.Head().TimeMS-w.nowMS)
		}
	}
}

func TestClockSteps_ShortenNothing(t *testing.T) {
	id := walletID(1)
	for name, test := range map[string]func(w *steppedWorld, stepMS int64){
		"block": func(w *steppedWorld, stepMS int64) {
			w.step(stepMS)
			w.must(w.blockChange(noPlay, wallet.BlockChange{UntilMS: w.nowMS + 3000}))
			w.wait(2999)
			w.wantBlocked(noPlay)
			w.refused(wallet.NotApplied, wallet.CodePlayerBlocked, deposit(id, "early", 1))
			w.refused(wallet.NotApplied, wallet.CodePlayerBlocked, w.sessionOp(id, "early", "lines"))
			w.wait(2)
			w.loseStake(id, 10, "")
		},
		"self-exclusion": func(w *steppedWorld, stepMS int64) {
			untilMS := w.nowMS + max(stepMS, 0) + 1000
			w.must(w.blockChange(noPlay, wallet.BlockChange{ID: "x", UntilMS: untilMS, SelfExclusion: true}))
			w.step(stepMS)
			w.wait(untilMS - w.nowMS - 1)
			w.refused(wallet.NotApplied, wallet.CodeSelfExcluded, w.blockChange(0, wallet.BlockChange{ID: "x"}))
			w.wait(2)
			w.wantBlocked(0, w.blockChange(0, wallet.BlockChange{ID: "x"}))
		},
		"daily loss": func(w *steppedWorld, stepMS int64) {
			w.wait(12*hourMS - max(stepMS, 0) - 1000)
			w.must(w.limitOp(id, wallet.DailyLoss, 100))
			w.loseStake(id, 90, "")
			w.step(stepMS)
			w.wait(dayMS - w.nowMS%dayMS - 1)
			w.loseStake(id, 10, "")
			w.loseStake(id, 10, wallet.CodeLossLimit)
			w.wait(2)
			w.loseStake(id, 100, "")
		},
		"cooling-off": func(w *steppedWorld, stepMS int64) {
			other := w.open(2, 1000)
			w.must(w.limitOp(id, wallet.DailyLoss, 10))
			w.must(w.limitOp(id, wallet.DailyLoss, 0))
			w.must(w.tell(other, id))
			w.step(stepMS)
			w.wait(dayMS - 1)
			w.loseStake(id, 20, wallet.CodeLossLimit)
			w.loseStake(other, 20, wallet.CodeLossLimit)
			w.wait(1 + max(-stepMS, 0))
			w.loseStake(id, 20, "")
			w.loseStake(other, 20, "")
		},
		"session time and its break": func(w *steppedWorld, stepMS int64) {
			w.must(w.limitOp(id, wallet.SessionTime, 10*oneMinuteMS))
			w.loseStake(id, 10, "")
			w.step(stepMS)
			w.wait(10*oneMinuteMS - 5)
			w.loseStake(id, 10, "")
			w.wait(10)
			w.loseStake(id, 10, wallet.CodeTimeLimit)
			w.step(stepMS)
			w.wait(30*oneMinuteMS - 15)
			w.loseStake(id, 10, wallet.CodeTimeLimit)
			w.wait(4 * oneMinuteMS)
			w.loseStake(id, 10, "")
		},
	} {
		for _, stepMS := range []int64{-2 * hourMS, -25 * oneMinuteMS, -5000, 5000, 50 * oneMinuteMS, 2 * hourMS} {
			t.Run(fmt.Sprint(name, " ", stepMS), func(t *testing.T) {
				w := newSteppedWorld(t, wallet.Version)
				w.wait(1)
				test(w, stepMS)
			})
		}
	}
}

// One of a player's wallets last played before a step forward, and the other after it.
func TestClockSteps_SiblingsCountNoSkippedTime(t *testing.T) {
	w, euros := newSteppedWorld(t, wallet.Version), walletID(1)
	other := w.open(2, 1000)
	w.must(w.limitOp(euros, wallet.SessionTime, 10*oneMinuteMS))
	w.loseStake(euros, 10, "")
	w.must(w.tell(other, euros))
	w.wait(oneMinuteMS)
	w.step(20 * oneMinuteMS)
	w.wait(oneMinuteMS)
	w.loseStake(other, 10, "")
	w.must(w.tell(other, euros))
	w.must(w.tell(euros, other))
	for _, id := range []wallet.ID{euros, other} {
		if v, _ := w.s.View(id); v.Reality.ElapsedMS != 2*oneMinuteMS {
			t.Errorf("wallet %s has counted %d ms in two minutes", id, v.Reality.ElapsedMS)
		}
	}
	w.loseStake(euros, 10, "")
	w.wait(8*oneMinuteMS + 1)
	w.loseStake(euros, 10, wallet.CodeTimeLimit)
}

func TestClockSteps_ADayBeginsOnce(t *testing.T) {
	w, id := newSteppedWorld(t, wallet.Version), walletID(1)
	w.must(w.limitOp(id, wallet.DailyLoss, 100))
	w.wait(12*hourMS + oneMinuteMS)
	w.loseStake(id, 90, "")
	w.step(-5 * oneMinuteMS)
	w.loseStake(id, 10, "")
	w.wait(10 * oneMinuteMS)
	w.loseStake(id, 10, wallet.CodeLossLimit)
}

// Both versions treat the noise of readings alike (PROTOCOL 3). Version 9 stalls after a step back,
// as its released replicas do, and the activation ends that.
func TestClockSteps_NeedVersion10(t *testing.T) {
	old, current, random := newSteppedWorld(t, 9), newSteppedWorld(t, 10), rand.New(rand.NewPCG(1, 2))
	for range 100 {
		noiseMS, waitMS := random.Int64N(2001)-1000, 1000+random.Int64N(1000)
		for _, w := range []*steppedWorld{old, current} {
			w.step(noiseMS)
			w.wait(waitMS)
		}
		if old.s.Head().TimeMS != current.s.Head().TimeMS {
			t.Fatalf("the versions differ after a change of %d ms", noiseMS)
		}
	}
	stalledMS := old.s.Head().TimeMS
	old.step(-5 * oneMinuteMS)
	old.wait(oneMinuteMS)
	old.must(&wallet.Activate{Version: 10})
	old.step(0)
	old.wait(1000)
	if passedMS := old.s.TimeOf(old.entry()) - stalledMS; passedMS != 900 {
		t.Errorf("%d ms of shard time have passed, want 900", passedMS)
	}
}

// A new leader cannot tell a step forward from downtime, and must not add the old lead to it.
func TestClockSteps_UndoneDuringAFailover(t *testing.T) {
	w := newSteppedWorld(t, wallet.Version)
	w.step(-5 * oneMinuteMS)
	w.wait(20_000)
	w.sinceMS = 0
	w.step(5 * oneMinuteMS)
	if w.wait(1000); w.s.Head().TimeMS != w.nowMS || w.s.ClockMS() != w.nowMS {
		t.Errorf("shard time is %d ms ahead, and dates are %d ms ahead", w.s.Head().TimeMS-w.nowMS, w.s.ClockMS()-w.nowMS)
	}
}

func TestClockSteps_FailoverAtTheEndOfSlewing(t *testing.T) {
	w := newSteppedWorld(t, wallet.Version)
	w.step(-2000)
	w.wait(11_000) // shard time is now 900 ms ahead
	w.sinceMS = 0
	if w.step(0); w.s.ClockMS() != w.nowMS {
		t.Errorf("dates are %d ms ahead, so a block would end early", w.s.ClockMS()-w.nowMS)
	}
}

// The golden file is a snapshot of v0.7.0, with a skip, a shard time that is ahead, and a rejected jump.
func TestGolden_V10_ClockSteps(t *testing.T) {
	w, id := newSteppedWorld(t, 10), walletID(1)
	w.must(w.limitOp(id, wallet.DailyLoss, 10))
	w.must(w.limitOp(id, wallet.DailyLoss, 0))
	for _, stepMS := range []int64{30 * oneMinuteMS, -20 * oneMinuteMS} {
		w.wait(1000)
		w.step(stepMS)
	}
	w.wait(1000)
	if res := w.one(&wallet.Clock{ReadingsMS: []int64{w.nowMS + 2*hourMS}}); res.Incident != wallet.ClockJump {
		t.Fatalf("the jump was accepted: %+v", res)
	}
	stored := golden(t, "v10", "snapshot", w.s.Snapshot())
	if s, err := wallet.Restore(stored); err != nil || !bytes.Equal(s.Snapshot(), stored) || !bytes.Equal(w.s.Snapshot(), stored) {
		t.Errorf("the snapshot's encoding has changed: %v", err)
	}
}
