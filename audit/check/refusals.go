package check

import (
	"fmt"
	"math"
	"slices"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/wallet"
)

// FalseRefusal is the Problem.Check of a refusal whose reason was never true during the call.
const FalseRefusal = "false_refusal"

// Refusals reports the refusals that the ledger contradicts. It judges the codes insufficient_funds,
// unknown_wallet, unknown_session and future_step. A refusal is correct if its reason holds in any
// state that the wallet may have had between the call and its return.
//
// It also returns the number of requests that it examined: those that were served, and the refusals
// that it could judge. The history must be complete, and settled must come from [Evidence.Settle].
func (e *Evidence) Refusals(settled []*history.Record) (problems []Problem, examined int) {
	var refused []*history.Record
	for i := range e.records {
		if r := &e.records[i]; r.Effect == history.Applied {
			examined++
		} else if r.Effect == history.NotApplied && refusalRules[r.Code] != nil {
			refused = append(refused, r)
		}
	}
	wallets := e.walletPasts(refused, settled)
	for _, r := range refused {
		w := wallets[r.Wallet]
		states := w.during(r)
		if len(states) == 0 {
			continue
		}
		contradiction, judged := refusalRules[r.Code](w, r, states)
		if judged {
			examined++
		}
		if contradiction != "" {
			problems = append(problems, Problem{
				Check: FalseRefusal, Wallet: r.Wallet, Key: r.Key, Shard: states[0].Shard, Seq: states[0].Seq,
				Detail: fmt.Sprintf("the %s request was refused with %s, but throughout the call %s", r.Kind, r.Code, contradiction),
			})
		}
	}
	slices.SortFunc(problems, compareProblems)
	return problems, examined
}

// refusalRules has a function for each error code that describes what contradicts the refusal, or
// returns "". Its second result is false if the ledger cannot tell.
var refusalRules = map[string]func(w *walletPast, r *history.Record, states []*Fact) (string, bool){
	"insufficient_funds": (*walletPast).hadFunds,
	"unknown_wallet":     (*walletPast).wasOpen,
	"unknown_session":    (*walletPast).hadSession,
	"future_step":        (*walletPast).expectedStep,
}

// sessionFact is the part of a Fact that opens a session. prices is shared with the ChainReader, so
// it also has the game's later builds.
type sessionFact struct {
	game   string
	prices prices
}

// walletPast is what the ledger and the clients know about one wallet.
type walletPast struct {
	ledger   *Ledger
	bySeq    map[uint64]*Fact
	lastSeq  uint64
	sessions map[string]*Fact
	closing  *Fact
	seamless bool
	calls    []*history.Record
}

// walletPasts indexes the wallets of the refused requests.
func (e *Evidence) walletPasts(refused, settled []*history.Record) map[string]*walletPast {
	wallets := map[string]*walletPast{}
	for _, r := range refused {
		wallets[r.Wallet] = &walletPast{ledger: e.ledger, bySeq: map[uint64]*Fact{}, sessions: map[string]*Fact{}}
	}
	add := func(facts []*Fact) {
		for _, f := range facts {
			if w := wallets[f.Wallet]; w != nil {
				w.add(f)
			}
		}
	}
	add(e.ledger.keyless)
	for _, facts := range e.ledger.facts {
		add(facts)
	}
	for _, r := range settled {
		if w := wallets[r.Wallet]; w != nil && r.Kind != history.KindOpenWallet {
			w.calls = append(w.calls, r)
		}
	}
	return wallets
}

func (w *walletPast) add(f *Fact) {
	w.bySeq[f.WalletSeq], w.lastSeq, w.seamless = f, max(w.lastSeq, f.WalletSeq), w.seamless || f.CasinoRound != ""
	if f.Kind == wallet.KindOpenSession {
		w.sessions[f.Session] = f
	}
	if f.Kind == wallet.KindCloseWallet {
		w.closing = f
	}
}

// during returns each operation that may have been the wallet's latest at some time in the call r.
// It returns nil if they are not all known.
func (w *walletPast) during(r *history.Record) (states []*Fact) {
	from, to, seen := uint64(0), w.lastSeq, false
	for _, other := range w.calls {
		switch {
		case other.ReturnNS < r.CallNS:
			from, seen = max(from, other.WalletSeq), true
		case other.CallNS > r.ReturnNS && other.Mutating():
			to = min(to, other.WalletSeq-1)
		case other.CallNS > r.ReturnNS:
			to = min(to, other.WalletSeq)
		}
	}
	for seq := from; seen && seq <= to; seq++ {
		if w.bySeq[seq] == nil {
			return nil
		}
		states = append(states, w.bySeq[seq])
	}
	return states
}

func (w *walletPast) hadFunds(r *history.Record, states []*Fact) (string, bool) {
	neededMinor, leastMinor := w.mostNeeded(r), int64(math.MaxInt64)
	if neededMinor <= 0 || w.seamless {
		return "", false
	}
	for _, f := range states {
		leastMinor = min(leastMinor, f.BalanceMinor)
	}
	if leastMinor < neededMinor {
		return "", true
	}
	return fmt.Sprintf("the balance was at least %d, and it needed %d", leastMinor, neededMinor), true
}

// mostNeeded returns the balance that certainly covers a request, or 0 if that is unknown. A refusal
// does not name the build of the game, so a bet counts with the highest price of its mode.
func (w *walletPast) mostNeeded(r *history.Record) int64 {
	if r.Kind == history.KindWithdraw {
		return r.AmountMinor
	}
	opened := w.sessions[r.Session]
	if opened == nil || opened.session == nil || r.StakeMinor > math.MaxInt32 {
		return 0
	}
	var mostX100 uint32
	for p, costX100 := range opened.session.prices {
		if p.game == opened.session.game && p.mode == r.Mode {
			mostX100 = max(mostX100, costX100)
		}
	}
	return (r.StakeMinor*int64(mostX100) + 99) / 100
}

func (w *walletPast) wasOpen(_ *history.Record, states []*Fact) (string, bool) {
	if appliedBy(w.closing, states[len(states)-1]) {
		return "", true
	}
	return "the wallet existed", true
}

func (w *walletPast) hadSession(r *history.Record, states []*Fact) (string, bool) {
	if !appliedBy(w.sessions[r.Session], states[0]) || appliedBy(w.fact(key{r.Wallet, classClose, r.Session}), states[len(states)-1]) {
		return "", true
	}
	return "the session was open", true
}

func (w *walletPast) expectedStep(r *history.Record, states []*Fact) (string, bool) {
	previous := w.sessions[r.Session]
	if r.Step > 1 {
		previous = w.fact(key{r.Wallet, classStep, stepKey(r.Session, r.Step-1)})
	}
	if !appliedBy(previous, states[0]) {
		return "", true
	}
	return "the session had all earlier steps", true
}

func (w *walletPast) fact(k key) *Fact {
	if facts := w.ledger.facts[k]; len(facts) > 0 {
		return facts[0]
	}
	return nil
}

// appliedBy reports whether the operation f exists and is not later than state.
func appliedBy(f, state *Fact) bool { return f != nil && f.WalletSeq <= state.WalletSeq }
