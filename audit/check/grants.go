package check

import (
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// grants checks that the promotion account pays only for rounds that one wallet was granted,
// and that they win no more than their maximum. It is saved in checkpoint files, so its
// field names must not change.
type grants struct {
	// Complete is true if the wallet's opening was read, so that no grant was missed.
	Complete bool
	ByID     map[string]*grant
	// ForgottenMS is the latest expiry of a grant that was dropped from ByID.
	ForgottenMS int64
}

type grant struct {
	Terms     wallet.GrantTerms
	Played    uint32
	Won       amount
	Cancelled bool
	// Open has the win so far of each open round.
	Open map[uint64]amount
}

// freeFact is the part of a Fact that concerns a grant.
type freeFact struct {
	wallet.FreeResult
	game string
	op   wallet.Op
}

// newFreeFact returns nil if neither the request nor the result names a grant.
func newFreeFact(op wallet.Op, res *wallet.Result) *freeFact {
	if play, ok := op.(*wallet.Play); res.Free == (wallet.FreeResult{}) && (!ok || play.GrantID == "") {
		return nil
	}
	return &freeFact{res.Free, res.Game, op}
}

// follow checks the wallet's next operation. It describes the violation, or returns "".
func (w *grants) follow(f *Fact) string {
	if w.Complete = w.Complete || f.Kind == wallet.KindOpenWallet; f.free == nil {
		return ""
	}
	g := w.ByID[f.free.GrantID]
	switch o := f.free.op.(type) {
	case *wallet.GrantFreeRounds:
		w.add(o.GrantTerms, f.ShardTimeMS)
	case *wallet.CancelFreeRounds:
		if g != nil {
			g.Cancelled = true
		}
	case *wallet.Play:
		switch {
		case f.CostMinor != 0 || f.free.StakeMinor != o.StakeMinor || o.StakeMinor != 0 && o.GrantID != f.free.GrantID:
			return fmt.Sprintf("a free stake of %d took %d from the player and %d from grant %q", o.StakeMinor, f.CostMinor, f.free.StakeMinor, f.free.GrantID)
		case g != nil:
			return g.play(f, o)
		case w.Complete && f.ShardTimeMS >= w.ForgottenMS: // shard time can be set back
			return fmt.Sprintf("the wallet has no grant %q", f.free.GrantID)
		}
	case *wallet.Resolve:
		if g != nil && f.Resolved {
			return g.resolve(f, o.Resolution)
		}
	}
	return ""
}

// add also drops expired grants, to bound the memory of a wallet.
func (w *grants) add(terms wallet.GrantTerms, nowMS int64) {
	for id, g := range w.ByID {
		if g.Terms.ExpiresAtMS <= nowMS && len(g.Open) == 0 {
			w.ForgottenMS = max(w.ForgottenMS, g.Terms.ExpiresAtMS)
			delete(w.ByID, id)
		}
	}
	if w.ByID == nil {
		w.ByID = map[string]*grant{}
	}
	w.ByID[terms.GrantID] = &grant{Terms: terms, Open: map[uint64]amount{}}
}

func (g *grant) play(f *Fact, o *wallet.Play) string {
	t, due := &g.Terms, amount{o.WinMinor, o.WinFraction}
	if t.MaxWinMinor != 0 && g.Won.plus(due).Minor >= t.MaxWinMinor {
		due = amount{Minor: t.MaxWinMinor}.minus(g.Won)
	}
	before := g.Open[f.round]
	g.Won = g.Won.plus(due)
	if g.Open[f.round] = before.plus(due); !f.RoundOpen {
		delete(g.Open, f.round)
	}
	if o.StakeMinor != 0 {
		g.Played++
		if g.Played > t.Rounds || g.Cancelled || f.ShardTimeMS >= t.ExpiresAtMS || o.StakeMinor != t.StakeMinor || !slices.Contains(t.Games, f.free.game) {
			return fmt.Sprintf("grant %q does not cover round %d", t.GrantID, f.round)
		}
	}
	if wrong := f.checkWin(before, due); wrong != "" {
		return "a free " + wrong
	}
	return ""
}

func (g *grant) resolve(f *Fact, how wallet.Resolution) string {
	due := g.Open[f.round]
	delete(g.Open, f.round)
	if how == wallet.Refund {
		g.Played, g.Won, due = g.Played-1, g.Won.minus(due), amount{}
	}
	if f.payout() != due {
		return fmt.Sprintf("the resolution of a free round paid %s, want %s", f.payout(), due)
	}
	return ""
}
