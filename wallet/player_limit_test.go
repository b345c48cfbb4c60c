package wallet_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// limited returns a shard of version 7 with walletID(1).
func limited(t *testing.T) *world {
	t.Helper()
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 7})
	w.open(1, 1e9)
	w.pass(1000) // shard time starts slightly ahead of nowMS
	return w
}

func (w *world) limitOp(id wallet.ID, kind wallet.LimitKind, value int64) *wallet.SetLimits {
	return &wallet.SetLimits{Wallet: id, Key: fmt.Sprint(w.entries), Currency: "EUR", Changes: []wallet.LimitChange{{Kind: kind, Value: value}}}
}

func (w *world) setSettings(set wallet.OperatorSettings) {
	set.Revision = w.entries
	w.must(&wallet.Operator{Operator: operator, Settings: &set})
}

// loseStake plays a losing round in a new session, and checks the code of its refusal.
func (w *world) loseStake(id wallet.ID, stakeMinor int64, want wallet.Code) {
	w.t.Helper()
	w.s = restored(w.t, w.s)
	session := w.session(id, fmt.Sprint(w.entries), "lines")
	if res := w.apply(w.play(spin(id, session, 1, stakeMinor), outcome{}))[0]; res.Code != want {
		w.t.Fatalf("a stake of %d: %v, want %q", stakeMinor, res.Refusal(), want)
	}
	w.must(closing(id, session))
}

// tell returns the operation that gives a wallet the current state of another.
func (w *world) tell(to, from wallet.ID) wallet.Op {
	shared, _ := w.s.SharedLimits(from)
	return &wallet.SyncLimits{Wallet: to, Siblings: []wallet.SharedLimits{shared}}
}

func TestLimits_ChangingTheZoneResetsNothing(t *testing.T) {
	zone := func(hours int64) wallet.ZoneOffsets {
		if hours == 0 {
			return nil
		}
		return wallet.ZoneOffsets{{OffsetMinutes: hours * 60}}
	}
	for _, hours := range [][2]int64{{0, 8}, {0, -5}, {10, 0}, {-11, 14}, {14, -11}} {
		for period := range wallet.SessionTime {
			w, id := limited(t), walletID(1)
			w.setSettings(wallet.OperatorSettings{ZoneOffsets: zone(hours[0])})
			w.loseStake(id, 90, "")
			w.must(w.limitOp(id, period, 100))
			promisedMS := w.view(id).Limits[0].ResetsAtMS
			w.setSettings(wallet.OperatorSettings{ZoneOffsets: zone(hours[1])})
			w.loseStake(id, 10, "")
			endMS := w.view(id).Limits[0].ResetsAtMS
			if endMS < promisedMS || endMS > promisedMS+25*3_600_000 {
				t.Fatalf("%v: the end of %s moved by %d ms", hours, period, endMS-promisedMS)
			}
			w.pass(endMS - w.nowMS - 1)
			w.loseStake(id, 10, wallet.CodeLossLimit)
			w.pass(1)
			w.loseStake(id, 100, "")
			if nextMS := w.view(id).Limits[0].ResetsAtMS; (nextMS+hours[1]*3_600_000)%dayMS != 0 || nextMS-endMS < dayMS/2 {
				t.Errorf("%v: the next %s ends at %v", hours, period, time.UnixMilli(nextMS))
			}
		}
	}
}

func TestLimits_StakesAndIntervalOfAPlayer(t *testing.T) {
	w, id := limited(t), walletID(1)
	w.setSettings(wallet.OperatorSettings{RealityCheckIntervalMS: 60_000, Rules: wallet.JurisdictionRules{
		RealityCheckIntervalMS: 3_600_000, CostLimits: []wallet.CostLimit{{Currency: "EUR", MaxRoundCostMinor: 200, HigherRoundCostMinor: 500}},
	}})
	for _, step := range []struct {
		kind                          wallet.LimitKind
		value, stakeMinor, intervalMS int64
	}{
		{wallet.StakeCap, 900, 200, 60_000},
		{wallet.HigherStakes, 1, 500, 60_000},
		{wallet.StakeCap, 300, 300, 60_000},
		{wallet.StakeCap, 0, 300, 60_000},
		{wallet.RealityCheckInterval, 900_000, 300, 900_000},
		{wallet.HigherStakes, 0, 200, 900_000},
		{wallet.RealityCheckInterval, 0, 200, 60_000},
	} {
		w.must(w.limitOp(id, step.kind, step.value))
		w.loseStake(id, step.stakeMinor, "")
		w.loseStake(id, step.stakeMinor+1, wallet.CodeStakeLimit)
		if rules := w.s.GameRules(id, "lines"); rules.MaxStakeMinor != step.stakeMinor || rules.RealityCheckIntervalMS != step.intervalMS {
			t.Errorf("after %+v, the rules are %+v", step, rules)
		}
	}
	w.refused(wallet.NotApplied, wallet.CodeInvalid, w.limitOp(id, wallet.RealityCheckInterval, 3_600_001))
}

func TestLimits_AnotherWalletIsNotUnlimited(t *testing.T) {
	w, first := limited(t), walletID(1)
	prompt, slow := w.open(2, 1e6), w.open(3, 1e6)
	delayed := w.tell(slow, first)
	w.must(w.tell(prompt, first), delayed)
	w.loseStake(slow, 10, "")
	w.must(w.limitOp(first, wallet.WeeklyLoss, 50))
	added, never := w.open(4, 1e6), w.open(5, 1e6)
	for _, id := range []wallet.ID{prompt, slow, added, never} {
		w.must(w.tell(id, first), delayed)
		w.loseStake(id, 10, wallet.CodeLossLimit)
	}
	w.must(w.limitOp(prompt, wallet.DailyLoss, 50), w.limitOp(added, wallet.DailyLoss, 50))
	w.loseStake(prompt, 10, "")
	w.loseStake(added, 10, wallet.CodeLossLimit)
	w.pass(600_000)
	w.must(w.limitOp(slow, wallet.DailyLoss, 50), w.limitOp(first, wallet.WeeklyLoss, 0))
	w.must(w.tell(never, first))
	w.pass(dayMS - 1)
	w.loseStake(added, 10, "")
	w.loseStake(slow, 10, wallet.CodeLossLimit)
	w.loseStake(never, 10, wallet.CodeLossLimit)
	w.pass(1)
	w.loseStake(slow, 50, "")
	w.loseStake(slow, 10, wallet.CodeLossLimit)
	w.loseStake(never, 1000, "")
}

// The model has one clock for the player. The wallets exchange their state only when a leader
// would: after a change of limits, and before a new session.
func TestLimits_NaiveModelOfTimeInThreeWallets(t *testing.T) {
	tier.CI(t)
	w, rng, n, codes := limited(t), rand.New(rand.NewPCG(3, 4)), &naiveLimits{zone: time.UTC}, map[wallet.Code]int{}
	ids := []wallet.ID{walletID(1), w.open(2, 1e9), w.open(3, 1e9)}
	var sent []wallet.Op
	share := func(id wallet.ID) {
		for _, other := range ids {
			if other != id {
				sent = append(sent, w.tell(other, id))
				w.must(sent[len(sent)-1], sent[rng.IntN(len(sent))]) // and a delayed copy
				w.must(w.tell(id, other))
			}
		}
	}
	reopen := func(id wallet.ID) {
		for _, ses := range w.view(id).Sessions {
			w.must(closing(id, ses.Session))
		}
		share(id)
		if w.session(id, fmt.Sprint(w.entries), "lines"); w.nowMS-n.lastMS >= 1_800_000 {
			n.startMS, n.lastMS = w.nowMS, w.nowMS
		}
	}
	play := func(id wallet.ID) wallet.Code {
		ses := w.view(id).Sessions[0]
		code := w.apply(w.play(spin(id, ses.Session, ses.NextStep, 10), outcome{}))[0].Code
		codes[code]++
		return code
	}
	for _, id := range ids {
		reopen(id)
	}
	for i := range 5000 {
		id := ids[rng.IntN(len(ids))]
		if i%100 == 0 {
			value := (1 + rng.Int64N(4)) * 1_200_000
			w.must(w.limitOp(id, wallet.SessionTime, value))
			share(id)
			n.set(3, value, w.nowMS)
			w.s = restored(t, w.s)
		}
		w.pass(60_000 * (1 + rng.Int64N(33)))
		code := play(id)
		if code == wallet.CodeSessionExpired {
			if share(id); play(id) != code {
				t.Fatal("an expired session took a round again")
			}
			reopen(id)
			code = play(id)
		}
		if (code == "") != n.allows(10, w.nowMS) {
			t.Fatalf("step %d at %d has the code %q with %+v", i, w.nowMS, code, n)
		}
		if code == "" {
			n.lastMS = w.nowMS
		}
	}
	if len(codes) != 3 || codes[wallet.CodeTimeLimit] == 0 {
		t.Errorf("the steps ended with %v", codes)
	}
}

func TestLimits_AnOpenRoundDoesNotRestartSharedTime(t *testing.T) {
	w, id := limited(t), walletID(1)
	w.must(w.tell(id, w.open(2, 1)), w.limitOp(id, wallet.SessionTime, 60_000))
	session := w.session(id, "k", "lines")
	w.must(w.play(spin(id, session, 1, 10), outcome{next: 1}))
	w.pass(1_800_000)
	w.must(w.play(further(id, session, 2), outcome{}))
	w.refused(wallet.NotApplied, wallet.CodeSessionExpired, w.play(spin(id, session, 3, 10), outcome{}))
}

func TestSignOut_KeepsOpenRounds(t *testing.T) {
	w, id := limited(t), walletID(1)
	session := w.session(id, "k", "lines")
	w.must(w.play(spin(id, session, 1, 10), outcome{next: 1}))
	w.must(&wallet.SignOut{Wallet: id, Key: "a"}, &wallet.SignOut{Wallet: id, Key: "b"}, &wallet.SignOut{Wallet: id, Key: "a"})
	if w.s = restored(t, w.s); w.view(id).Tokens != 2 {
		t.Errorf("the tokens were revoked %d times", w.view(id).Tokens)
	}
	w.must(w.play(further(id, session, 2), outcome{win: 5}))
}
