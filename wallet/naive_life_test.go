package wallet_test

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

func TestShard_Naive(t *testing.T) { naiveRuns(t, tier.Small[uint64](3, 12), 2000) }

// TestShard_NaiveLong does so with more and longer runs.
func TestShard_NaiveLong(t *testing.T) {
	tier.Long(t)
	naiveRuns(t, tier.Soak[uint64](15, 100), 8000)
}

// TestShard_NaiveSharedIDs has thousands of wallets of two brands use the same few transaction
// ids (PROTOCOL 8), across upgrades, restores and the expiry of those ids.
func TestShard_NaiveSharedIDs(t *testing.T) {
	tier.CI(t)
	const wallets = 3000
	met := map[string]int{}
	l := newLife(t, rand.New(rand.NewPCG(1, 78)), met, wallets)
	for turn, version := range []uint8{2, 4, 5, 5, 5, 5, 5, wallet.Version} {
		if version > l.n.version {
			l.n.version = version
			l.do(&wallet.Activate{Version: version})
		}
		l.next = turn + 1
		for k, s := range l.places {
			i := turn*wallets + k + 1
			l.cash(i, l.orderWithID(s, strconv.Itoa(turn)))
			l.cash(i, l.sent[l.r.IntN(len(l.sent))])
			l.play(i, s, s.seats[0])
			l.compare(i, s)
		}
		l.twin = restored(t, l.twin)
		l.goOn(40 * dayMS)
	}
	if n := l.w.s.OverflowedKeys(); n != 0 {
		t.Errorf("%d keys collided in the index", n)
	}
	for _, outcome := range []string{"ok", "repeat", "key_reused", "key_expired"} {
		if met[outcome] < 500 {
			t.Errorf("only %d operations led to %q: %v", met[outcome], outcome, met)
		}
	}
}

func naiveRuns(t *testing.T, runs uint64, ops int) {
	met := map[string]int{}
	for seed := range runs {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			l := newLife(t, rand.New(rand.NewPCG(seed, 77)), met, 6)
			for i := range ops {
				l.live(i, ops)
			}
		})
	}
	t.Log(met)
	for _, word := range []string{
		"ok", "repeat", "key_expired", "reversed", "already_reversed", "insufficient_funds", "invalid", "debt", "played", "player_blocked",
		"second_approver_required", "stake_limit", "session_expired", "too_fast", "round_frozen", "resolved", "played on", "stopped", "round_not_still", "resolution_mismatch", "abandoned",
		"committed", "another seed", "code_used", "late", "clock denied", "clock back", "new epoch", "resolved by token", "paid by token", "unsupported_version",
		"session swept", "round swept",
	} {
		if met[word] == 0 && runs >= 12 { // fewer runs need not meet them all
			t.Errorf("nothing ever led to %q: the test has lost its teeth", word)
		}
	}
}

// life is one run: a shard, a twin that was restored at other moments, and the naive ledger.
type life struct {
	t      *testing.T
	r      *rand.Rand
	w      *world
	twin   *wallet.Shard
	n      *naive
	places []*place
	sent   []*order
	done   []doneOp
	next   int
	met    map[string]int
	// backMS is when the clocks last jumped back; anchored says that they agreed in this epoch.
	backMS      int64
	backShardMS int64 // shard time at backMS
	setBackMS   int64 // the time that the shard was last set back to
	anchored    bool
}

// place is a wallet, and where it sits.
type place struct {
	id                 wallet.ID
	operator, currency string
	seats              []*seat
}

func newLife(t *testing.T, r *rand.Rand, met map[string]int, wallets int) *life {
	l := &life{
		t: t, r: r, w: newWorld(t), met: met, anchored: true, backMS: -yearMS,
		n: &naive{version: 1, purses: map[wallet.ID]*purse{}, paid: map[string]*payment{}, second: map[string]bool{}},
	}
	l.w.must(&wallet.Operator{Operator: "beta", MinCycleMS: cycleMS})
	l.twin = restored(t, l.w.s)
	for i := range wallets {
		p := &place{
			id: walletID(byte(i + 1)), operator: []string{operator, "beta"}[i%2], currency: []string{"JPY", "EUR", "KWD"}[i%3],
			seats: []*seat{{game: "lines"}, {game: "spins"}},
		}
		p.id[3] = byte((i + 1) >> 8)
		l.do(&wallet.OpenWallet{Operator: p.operator, Currency: p.currency, Wallet: p.id})
		l.places, l.n.purses[p.id] = append(l.places, p), &purse{beganMS: -yearMS}
	}
	return l
}

// do applies an operation to both replicas, which have to agree.
func (l *life) do(op wallet.Op) wallet.Result {
	l.t.Helper()
	e := l.w.entry(op)
	a, err := l.w.s.Apply(e.Encode())
	b, other := l.twin.Apply(e.Encode())
	if err != nil || other != nil {
		l.t.Fatal(err, other)
	}
	if x, y := a.Results[0], b.Results[0]; x.Seq != y.Seq || x.Code != y.Code || l.w.s.Head() != l.twin.Head() {
		l.t.Fatalf("the replicas differ at %+v: %+v, %+v", op, x, y)
	}
	return a.Results[0]
}

// heard names what came of an operation.
func (l *life) heard(res *wallet.Result) string {
	got := string(res.Code)
	switch {
	case got == "" && res.Repeat:
		got = "repeat"
	case got == "":
		got = "ok"
	}
	l.met[got]++
	return got
}

func (l *life) live(i, ops int) {
	l.goOn(l.r.Int64N(900))
	s := l.places[l.r.IntN(len(l.places))]
	switch k := l.r.IntN(100); {
	case l.n.version < wallet.Version && l.r.IntN(ops/12) == 0:
		l.n.version++
		l.do(&wallet.Activate{Version: l.n.version})
	case l.n.version > 2 && l.r.IntN(ops/3) == 0:
		l.newEpoch()
	case l.n.version >= 6 && l.n.byTokenSeq == 0 && l.r.IntN(ops/8) == 0:
		l.requireTokens()
	case k < 3:
		l.pass(i)
	case k < 5:
		l.twin = restored(l.t, l.twin)
	case k < 6:
		l.w.s = restored(l.t, l.w.s)
	case k < 8:
		l.w.s.Freeze()
	case k < 10:
		l.order5(i, s)
	case k < 13:
		l.commit(i, s)
	case k < 16:
		l.late(i)
	case k < 26:
		l.speak(i, s)
	case k < 30:
		l.playOn(i, s)
	case k < 32:
		l.freeze(i, s)
	case k < 60:
		l.cash(i, l.order(s))
	case k == 60 || k == 61:
		l.redeem(i, s)
	case k < 66 && l.n.version >= 6:
		l.sweep(i, s)
	default:
		l.play(i, s, s.seats[l.r.IntN(len(s.seats))])
	}
	l.compare(i, s)
}

// compare holds a wallet against its purse, and from time to time replica against replica.
func (l *life) compare(i int, s *place) {
	p, v := l.n.purses[s.id], l.w.view(s.id)
	if v.BalanceMinor != p.balance || v.DebtMinor != p.debt || v.HeldMinor != p.held() {
		l.t.Fatalf("operation %d: %+v, the naive ledger says %+v", i, v, p)
	}
	for _, at := range s.seats {
		k := slices.IndexFunc(v.Sessions, func(x wallet.SessionView) bool { return x.Session == at.session })
		switch {
		case at.session == 0:
		case k < 0 || v.Sessions[k].NextStep != at.step || (v.Sessions[k].Round == nil) != (at.round == nil):
			l.t.Fatalf("operation %d: sessions %+v, the naive ledger says %+v", i, v.Sessions, at)
		case at.round != nil && (v.Sessions[k].Round.Round != at.round.number || v.Sessions[k].Round.Frozen != at.round.frozen):
			l.t.Fatalf("operation %d: round %+v, the naive ledger says %+v", i, v.Sessions[k].Round, at.round)
		}
	}
	if p.debt > 0 {
		l.met["debt"]++
	}
	if i%max(100, len(l.places)) == 0 {
		checkSums(l.t, l.w.s)
		if !bytes.Equal(l.w.s.Snapshot(), l.twin.Snapshot()) {
			l.t.Fatalf("operation %d: the replicas write other snapshots", i)
		}
	}
}

// goOn lets time go by at the pace that the leader measures.
func (l *life) goOn(ms int64) {
	l.n.ms += ms
	l.w.nowMS += ms
	l.w.sinceMS += ms
}

// pass lets time go by and has the voters compare their clocks. One of them may lie, and from
// version 5 on all of them, as long as the leader has measured the time. Or it is another
// leader, and all clocks were set back.
func (l *life) pass(i int) {
	back := l.r.IntN(4) == 0
	if back {
		l.w.nowMS -= 2*hourMS + l.r.Int64N(50*dayMS)
		l.w.sinceMS = 0
	} else {
		l.goOn([]int64{1000, hourMS, dayMS, 40 * dayMS}[l.r.IntN(4)])
	}
	readings := []int64{l.w.nowMS, l.w.nowMS, l.w.nowMS}
	lies := l.r.IntN(2)
	if !back && l.anchored && l.n.version >= 5 && l.r.IntN(3) == 0 {
		lies = 2 + l.r.IntN(2)
	}
	for k := range lies {
		readings[k] += yearMS
	}
	before := l.w.s.Head().TimeMS
	res := l.do(&wallet.Clock{ReadingsMS: readings})
	l.w.sinceMS, l.anchored = 0, true
	if now := l.w.s.Head().TimeMS; now < before {
		l.setBackMS = now
	}
	if back || l.w.s.Head().TimeMS < before {
		l.backMS, l.backShardMS = l.n.ms, l.w.s.Head().TimeMS
	}
	if l.n.version < 5 {
		return // time never comes back
	}
	if ahead := l.w.s.Head().TimeMS - l.w.nowMS; ahead < 0 || ahead > hourMS || (res.Incident == wallet.ClockJump) != (lies > 1) {
		l.t.Fatalf("operation %d: shard time is %d ms ahead after %d lies, incident %q", i, ahead, lies, res.Incident)
	}
	if lies > 1 {
		l.met["clock denied"]++
	} else if back {
		l.met["clock back"]++
	}
}

// order5 is an order of the operator: a player is blocked or let back, a brand wants a second
// person, stakes have other limits.
func (l *life) order5(i int, s *place) {
	switch l.r.IntN(4) {
	case 0:
		l.n.second[s.operator] = !l.n.second[s.operator]
		profile := &wallet.Operator{Operator: s.operator, SecondApprover: l.n.second[s.operator]}
		if s.operator == "beta" {
			profile.MinCycleMS = cycleMS
		}
		l.drawTerm(profile)
		l.do(profile)
	case 1:
		limits := []wallet.StakeLimit{{Currency: s.currency, MinStakeMinor: 20, MaxStakeMinor: 60}, {Operator: s.operator, Currency: s.currency, MinStakeMinor: 40, MaxStakeMinor: 100}}[l.r.IntN(2):]
		if res := l.do(l.catalogue("lines", limits)); (res.Code == wallet.CodeUnsupportedVersion) != (l.n.version < 5) {
			l.t.Fatalf("operation %d: stake limits in version %d: %s %s", i, l.n.version, res.Code, res.Detail)
		} else if l.heard(&res) == "ok" {
			l.n.limits = limits
		}
	default:
		if l.n.version < 5 {
			return
		}
		p := l.n.purses[s.id]
		p.blocked = !p.blocked && l.r.IntN(4) == 0
		order := blockOrder(s.id, strconv.Itoa(i), 0)
		if p.blocked {
			order.Blocked = wallet.BlockedPlay | wallet.BlockedDeposit | wallet.BlockedWithdraw
		}
		l.do(order)
	}
}

func (l *life) catalogue(game string, limits []wallet.StakeLimit) *wallet.Catalogue {
	c := catalogue(game, map[string]wallet.Hash{"lines": gameDigest, "spins": otherDigest}[game])
	c.Reason, c.StakeLimits = "fixed", limits
	return c
}

// newEpoch recovers the shard from what one node had: sessions end, and open rounds wait for
// two persons.
func (l *life) newEpoch() {
	epoch := l.w.s.Head().Epoch + 1
	l.do(&wallet.NewEpoch{Cluster: clusterOf(epoch), Epoch: epoch})
	l.met["new epoch"]++
	l.anchored = false
	for _, s := range l.places {
		l.n.purses[s.id].next = wallet.Hash{}
		for _, at := range s.seats {
			if at.round != nil {
				at.round.frozen, at.round.seedLost = true, true
			}
			at.session, at.round = 0, nil
		}
	}
}

// requireTokens switches to approvals by token, which voids all first approvals.
func (l *life) requireTokens() {
	l.n.byTokenSeq = l.do(&wallet.RequireTokens{}).Seq
	for _, p := range l.n.purses {
		for _, r := range p.rounds {
			r.approver = ""
		}
	}
}

// recent draws one of the last things of a list, mostly of the very last.
func (l *life) recent(count int) int {
	return max(0, count-1-l.r.IntN([]int{5, 50, 3000}[l.r.IntN(3)]))
}

// order draws a cash operation: a new one, one under a used key, or one sent before.
func (l *life) order(s *place) *order {
	if len(l.sent) > 10 && l.r.IntN(4) == 0 {
		return l.sent[l.recent(len(l.sent))]
	}
	id := strconv.Itoa(l.next)
	if l.next++; l.r.IntN(3) == 0 {
		id = strconv.Itoa(l.recent(l.next))
	}
	return l.orderWithID(s, id)
}

// orderWithID draws a cash operation with the given transaction id.
func (l *life) orderWithID(s *place, id string) *order {
	r := &order{key: s.operator + "/" + id, brand: s.operator, alone: l.r.IntN(3) == 0, payment: payment{wallet: s.id, kind: "dwr"[l.r.IntN(3)]}}
	r.amount = []int64{1, 7, 100, 5000, 1e15, math.MaxInt64 / 3, math.MaxInt64}[min(6, l.r.IntN(40)/6)]
	if r.kind == 'w' && l.r.IntN(2) == 0 {
		r.amount = max(1, l.n.purses[s.id].balance)
	}
	actor, approver := wallet.Meta{Actor: "ann"}, "bob"
	if r.alone {
		approver = []string{"", "ann"}[l.r.IntN(2)]
	}
	if l.n.version >= 6 {
		actor.Actor, r.verified = wallet.TokenActor(s.operator, "ann"), l.r.IntN(3) > 0
	}
	cash := wallet.Cash{ApproverVerified: r.verified, Meta: actor, Approver: approver, Operator: s.operator, Wallet: s.id, TransactionID: id, AmountMinor: r.amount, Currency: s.currency}
	switch r.kind {
	case 'd':
		r.op = &wallet.Deposit{Cash: cash}
	case 'w':
		r.op = &wallet.Withdraw{Cash: cash}
	default:
		original := strconv.Itoa(l.recent(l.next))
		for range min(8, len(l.sent)) { // rather one of this wallet
			if before := l.sent[l.recent(len(l.sent))]; before.wallet == s.id && before.kind != 'r' {
				original = strings.TrimPrefix(before.key, s.operator+"/")
				break
			}
		}
		r.op = &wallet.Reverse{ApproverVerified: r.verified, Meta: actor, Approver: approver, Operator: s.operator, Wallet: s.id, TransactionID: id, Original: original}
		r.amount, r.original = 0, s.operator+"/"+original
	}
	r.body = fmt.Sprint(r.kind, r.wallet, r.amount, r.original)
	l.sent = append(l.sent, r)
	return r
}

func (l *life) cash(i int, r *order) {
	want, old := l.n.answer(r)
	first := l.n.paid[l.n.name(r.wallet, r.key)]
	res := l.do(r.op)
	got := l.heard(&res)
	switch {
	case old && got == "key_expired":
	case want == "ok" && got == "overflow": // the brand's own account is full first
	case got != want:
		l.t.Fatalf("operation %d %T %+v: %s (%s), want %s", i, r.op, r.op, got, res.Detail, want)
	case got == "repeat" && first.seq != res.Seq:
		l.t.Fatalf("operation %d: the repeat names operation %d, the first was %d", i, res.Seq, first.seq)
	case got == "ok":
		l.n.book(r, res.Seq)
		if l.n.byTokenSeq != 0 && l.n.second[r.brand] && r.kind != 'd' {
			l.met["paid by token"]++
		}
	}
}
