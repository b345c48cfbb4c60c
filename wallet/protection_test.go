package wallet_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

const (
	noPlay   = wallet.BlockedPlay | wallet.BlockedDeposit
	noAccess = noPlay | wallet.BlockedWithdraw
)

func (w *world) blockChange(what wallet.Blocked, c wallet.BlockChange) *wallet.Block {
	o := blockOrder(walletID(1), fmt.Sprint("key", w.entries), what)
	o.Change = &c
	return o
}

func (w *world) wantBlocked(want wallet.Blocked, ops ...wallet.Op) {
	w.t.Helper()
	w.must(ops...)
	w.s = restored(w.t, w.s)
	if got := w.view(walletID(1)).Blocked; got != want {
		w.t.Fatalf("blocked from %d, want %d", got, want)
	}
}

func TestBlocks_AreIndependent(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 5})
	w.must(blockOrder(w.open(1, 100), "old", noAccess), &wallet.Activate{Version: 6})
	for range 40 {
		w.wantBlocked(noAccess, w.blockChange(noPlay, wallet.BlockChange{}))
	}
	w.refused(wallet.NotApplied, wallet.CodeTooManyBlocks, w.blockChange(noPlay, wallet.BlockChange{ID: "a"}))
	w.wantBlocked(noPlay, w.blockChange(0, wallet.BlockChange{ID: wallet.LegacyBlockID}))
	w.wantBlocked(noPlay, w.blockChange(wallet.BlockedPlay, wallet.BlockChange{ID: "a", UntilMS: startMS + dayMS}))
	w.refused(wallet.NotApplied, wallet.CodeBlockExists, w.blockChange(noPlay, wallet.BlockChange{ID: "a"}))
	unblock := w.blockChange(0, wallet.BlockChange{})
	w.wantBlocked(wallet.BlockedPlay, unblock)
	w.refused(wallet.NotApplied, wallet.CodeUnknownBlock, w.blockChange(0, wallet.BlockChange{}))
	w.pass(dayMS)
	w.wantBlocked(0)
	w.wantBlocked(noPlay, w.blockChange(noPlay, wallet.BlockChange{}), unblock)
}

func TestUnblock_LiftsOnlyWhatItNames(t *testing.T) {
	w, _ := fundedWallet(t)
	unnamed := func(what wallet.Blocked) *wallet.Block { return w.blockChange(what, wallet.BlockChange{}) }
	lift := func(b *wallet.Block) *wallet.Block { return w.blockChange(0, wallet.BlockChange{ID: b.Key}) }
	place := func(what wallet.Blocked) *wallet.Block {
		b := unnamed(what)
		w.must(b)
		return b
	}
	freeze, reset := place(noAccess), place(noPlay)
	w.refused(wallet.NotApplied, wallet.CodeUnknownBlock, unnamed(0))
	w.wantBlocked(noAccess, lift(reset))
	w.refused(wallet.NotApplied, wallet.CodeUnknownBlock, unnamed(0))
	w.wantBlocked(0, lift(freeze))

	first, _ := place(noPlay), place(wallet.BlockedPlay)
	w.refused(wallet.NotApplied, wallet.CodeUnknownBlock, unnamed(0))
	w.wantBlocked(wallet.BlockedPlay, lift(first))
	w.wantBlocked(0, unnamed(0))

	// A freeze must not join another block's record, whose id would lift both.
	for range 16 {
		place(noPlay)
	}
	w.refused(wallet.NotApplied, wallet.CodeTooManyBlocks, unnamed(noAccess))
}

func TestUnblock_Version11LiftsAllUnnamedBlocks(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 11})
	w.open(1, 100)
	w.wantBlocked(noAccess, w.blockChange(noAccess, wallet.BlockChange{}))
	w.wantBlocked(noAccess, w.blockChange(noPlay, wallet.BlockChange{}))
	w.wantBlocked(0, w.blockChange(0, wallet.BlockChange{}))
}

func TestSelfExclusion_CannotEndEarly(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 6})
	id := w.open(1, 100)
	exclude := func(name string, days int64) *wallet.Block {
		return w.blockChange(noPlay, wallet.BlockChange{ID: name, UntilMS: startMS + days*dayMS, SelfExclusion: true})
	}
	w.must(exclude("long", 100))
	w.must(exclude("long", 1))
	w.pass(200 * dayMS) // the clocks are wrong
	w.wantBlocked(noPlay)
	w.wantBlocked(0, w.blockChange(0, wallet.BlockChange{ID: "long"}))
	w.pass(-198 * dayMS)
	w.wantBlocked(noPlay, blockOrder(id, "as in version 5", 0))
	for _, name := range []string{"", "long"} {
		w.refused(wallet.NotApplied, wallet.CodeSelfExcluded, w.blockChange(0, wallet.BlockChange{ID: name}))
	}
	for range 30 {
		w.must(w.blockChange(noPlay, wallet.BlockChange{}))
		w.must(exclude("", 3))
	}
	if state, _ := w.s.WalletBlock(id); len(state.Records) != 20 {
		t.Errorf("%d records", len(state.Records))
	}
	w.pass(90 * dayMS)
	forgetful := blockOrder(id, "copy", 0)
	forgetful.Number, forgetful.Copy = 99, &wallet.BlockRecords{}
	w.wantBlocked(noPlay, &wallet.NewEpoch{Cluster: "c2", Epoch: 2}, forgetful)

	unknown := exclude("", 100)
	unknown.Wallet, unknown.Lookup = wallet.ID{}, wallet.Hash{9}
	w.refused(wallet.NotApplied, wallet.CodeUnknownWallet, unknown, &wallet.Erase{Lookup: unknown.Lookup})
	w.refused(wallet.NotApplied, wallet.CodePlayerBlocked, &wallet.Claim{Operator: operator, Currency: "JPY", Wallet: walletID(2), Lookup: wallet.Hash{8}, Person: unknown.Lookup})
}

// naiveLimits keeps every period's loss under the period's name from package time.
type naiveLimits struct {
	value, pending, dueMS [4]int64
	loss, open            map[string]int64
	startMS, lastMS, net  int64

	zone *time.Location
	// confirms is true if an increase needs a confirmation.
	confirms bool
}

func (n *naiveLimits) periodNames(ms int64) []string {
	at := time.UnixMilli(ms).In(n.zone)
	return []string{at.Format(time.DateOnly), fmt.Sprint(at.ISOWeek()), at.Format("2006-01")}
}

func (n *naiveLimits) at(kind int, ms int64) int64 {
	if n.dueMS[kind] != 0 && ms >= n.dueMS[kind] && !n.confirms {
		return n.pending[kind]
	}
	return n.value[kind]
}

func (n *naiveLimits) set(kind int, value, ms int64) {
	if old := n.at(kind, ms); old == 0 || value != 0 && value <= old {
		n.value[kind], n.dueMS[kind] = value, 0
	} else if n.dueMS[kind] == 0 || n.dueMS[kind] <= ms && !n.confirms || n.pending[kind] != value {
		n.value[kind], n.pending[kind], n.dueMS[kind] = old, value, ms+dayMS
	}
}

func (n *naiveLimits) allows(cost, ms int64) bool {
	for kind, name := range n.periodNames(ms) {
		if limit := n.at(kind, ms); limit != 0 && n.loss[name]+n.open["lines"]+n.open["spins"]+cost > limit {
			return false
		}
	}
	return n.at(3, ms) == 0 || ms-n.lastMS >= 1_800_000 || ms-n.startMS < n.at(3, ms)
}

// step plays in a new session, unless the game has an open round. It returns the limit that
// refused the step.
func (n *naiveLimits) step(w *world, game string, o outcome) string {
	id, ms, cost := walletID(1), w.nowMS, int64(0)
	if ms-n.lastMS >= 1_800_000 {
		n.startMS, n.lastMS, n.net = ms, ms, 0
	}
	var req wallet.PlayRequest
	for _, ses := range w.view(id).Sessions {
		if ses.Game == game {
			req, o.next = further(id, ses.Session, ses.NextStep), 0
		}
	}
	if req.Session == 0 {
		req = spin(id, w.session(id, fmt.Sprint(w.entries), game), 1, 80)
		req.Mode, cost = "ante", 100
	}
	if o.next != 0 {
		o.win = 0
	}
	res := w.apply(w.play(req, o))[0]
	if (res.Effect == wallet.Applied) != (cost == 0 || n.allows(cost, ms)) {
		w.t.Fatalf("the refusal is %v with %+v", res.Refusal(), n)
	}
	if r := res.Resume; r != nil {
		if r.AtMS == 0 && n.allows(cost, ms+99*dayMS) || r.AtMS != 0 && (!n.allows(cost, r.AtMS) || n.allows(cost, r.AtMS-1)) {
			w.t.Fatalf("wrong time in %v with %+v", res.Refusal(), n)
		}
		w.must(closing(id, req.Session))
		if (r.Limit == "session_time") != (res.Code == wallet.CodeTimeLimit) {
			w.t.Fatalf("wrong code in %v", res.Refusal())
		}
		return r.Limit
	}
	n.lastMS, n.net, n.open[game] = ms, n.net+o.win-cost, n.open[game]+cost
	retry, err := w.records[w.one(w.play(req, o)).Seq-1].Recalled()
	if want := (wallet.RealityCheck{Valid: true, NetMinor: n.net, ElapsedMS: ms - n.startMS}); err != nil || res.Reality != want || retry.Reality != want {
		w.t.Fatalf("got %+v, want %+v; the retry has %+v, %v", res.Reality, want, retry, err)
	}
	if o.next == 0 {
		for _, name := range n.periodNames(ms) {
			n.loss[name] += n.open[game] - o.win
		}
		delete(n.open, game)
		w.must(closing(id, req.Session))
	}
	return ""
}

// confirm tries to confirm the last increase that was requested for a limit.
func (n *naiveLimits) confirm(w *world, kind int) {
	op := w.limitOp(walletID(1), wallet.LimitKind(kind), n.pending[kind])
	op.Key, op.Confirm = "confirm"+op.Key, true
	if n.dueMS[kind] != 0 && w.nowMS >= n.dueMS[kind] {
		w.must(op)
		n.value[kind], n.dueMS[kind] = n.pending[kind], 0
	} else if n.pending[kind] != n.value[kind] {
		w.refused(wallet.NotApplied, wallet.CodeNoIncreaseDue, op)
	}
}

func TestLimits_NaiveModel(t *testing.T) {
	sydney, err := time.LoadLocation("Australia/Sydney")
	if err != nil {
		t.Fatal(err)
	}
	t.Run("version 6", func(t *testing.T) { (&naiveLimits{zone: time.UTC}).run(t, 6, 0) })
	t.Run("late limits", func(t *testing.T) { (&naiveLimits{zone: time.UTC}).run(t, 7, 100) })
	t.Run("confirmations in Sydney", func(t *testing.T) { (&naiveLimits{zone: sydney, confirms: true}).run(t, 7, 100) })
}

// run sets the first limit at the step firstLimit.
func (n *naiveLimits) run(t *testing.T, version uint8, firstLimit int) {
	t.Helper()
	w, rng, hits := newWorld(t), rand.New(rand.NewPCG(1, 2)), map[string]int{}
	w.must(&wallet.Activate{Version: version})
	id, set := w.open(1, 1e9), wallet.OperatorSettings{Rules: wallet.JurisdictionRules{ConfirmIncreases: n.confirms}}
	for minutes, last := startMS/3_600_000*60, 0; minutes < (startMS+2000*dayMS)/60_000; minutes += 60 {
		if _, seconds := time.Unix(minutes*60, 0).In(n.zone).Zone(); seconds != last {
			set.ZoneOffsets, last = append(set.ZoneOffsets, wallet.ZoneOffset{FromMinutes: minutes, OffsetMinutes: int64(seconds / 60)}), seconds
		}
	}
	w.setSettings(set)
	n.loss, n.open = map[string]int64{}, map[string]int64{}
	var sent []wallet.Op
	for i := range tier.Small(4000, 20_000) {
		w.pass(60_000 * (1 + rng.Int64N(15)))
		switch draw := rng.IntN(100); {
		case n.confirms && draw >= 90:
			n.confirm(w, rng.IntN(4))
		case i == firstLimit || i > firstLimit && draw < 6:
			kind := rng.IntN(4)
			value := rng.Int64N(6) * []int64{150, 400, 1200, 1_200_000}[kind]
			sent = append(sent, &wallet.SetLimits{Wallet: id, Key: fmt.Sprint(i), Currency: "EUR", Changes: []wallet.LimitChange{{Kind: wallet.LimitKind(kind), Value: value}}})
			w.must(sent[len(sent)-1], sent[max(0, len(sent)-3)]) // and a late retry
			n.set(kind, value, w.nowMS)
		case draw < 11:
			w.pass(rng.Int64N(2 * dayMS))
		case draw == 11:
			if len(n.open) == 0 {
				w.must(&wallet.NewEpoch{Cluster: fmt.Sprint(i), Epoch: w.s.Head().Epoch + 1})
			}
			w.s = restored(t, w.s)
		default:
			hits[n.step(w, []string{"lines", "spins"}[draw%2], outcome{win: rng.Int64N(4) * 50, next: rng.Uint32N(2)})]++
		}
	}
	if len(hits) != 5 {
		t.Errorf("not every limit was reached: %v", hits)
	}
}

func TestLimits_FreeRoundsDoNotCount(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 6})
	id := w.open(1, 100)
	w.must(w.grantOp(id, "g"), &wallet.SetLimits{Wallet: id, Key: "l", Currency: "EUR", Changes: []wallet.LimitChange{{Value: 1}}})
	session := w.session(id, "k", "lines")
	w.must(w.play(freeSpin(id, session, "g"), outcome{win: 50}))
	w.refused(wallet.NotApplied, wallet.CodeLossLimit, w.play(spin(id, session, 2, 10), outcome{}))
}
