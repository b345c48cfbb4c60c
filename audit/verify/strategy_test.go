package verify

import (
	"errors"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/wallet"
)

// sitAtVault opens a session of a game whose player has something to choose.
func (w *world) sitAtVault() {
	w.t.Helper()
	w.module = w.load("ember-vault")
	catalogue := &wallet.Catalogue{Game: "ember-vault", Version: "1", Digest: w.module.Digest(), Enabled: true, MinStakeMinor: 1, MaxStakeMinor: 100_000}
	for _, mode := range w.module.Manifest().Modes {
		catalogue.Modes = append(catalogue.Modes, wallet.Mode{ID: mode.ID, Name: mode.Name, CostX100: uint32(mode.CostX100), MaxWinX: uint64(mode.MaxWinX)})
	}
	w.apply(&wallet.Activate{Version: wallet.Version})
	w.apply(catalogue)
	w.session, w.seeds[1] = 1, [32]byte{8}
	w.apply(&wallet.OpenSession{
		Wallet: w.id, Key: "k", Game: "ember-vault", ClientSeed: "mine", Session: 1, Epoch: 1, Algorithm: 1,
		Commitment: wallet.SeedCommitment(w.seeds[1]), Sealed: []byte{1}, KeyID: "k",
	})
}

// buy evaluates a step that buys the feature.
func (w *world) buy(step uint64) *wallet.Play {
	w.t.Helper()
	request := wallet.PlayRequest{Wallet: w.id, Session: 1, Step: step, Mode: "buy", StakeMinor: 10}
	ev, _, err := w.copies["eu"].shard.PreparePlay(request)
	if err != nil {
		w.t.Fatal(err)
	}
	return w.vaultStep(request, &ev, 0)
}

// vaultStep evaluates an opening, or a step of the strategy with shift added to its choice.
func (w *world) vaultStep(request wallet.PlayRequest, ev *wallet.Evaluation, shift uint32) *wallet.Play {
	w.t.Helper()
	var err error
	action := "spin"
	at := gamelogic.Step{Mode: "buy", StakeMinor: 10, WonMinor: ev.WonMinor, State: ev.State}
	if request.Person != "" {
		a, choice, err := gamelogic.Strategy(w.t.Context(), w.module, at, ev.Offered)
		if err != nil {
			w.t.Fatal(err)
		}
		if action = a.Name; a.Choices > 1 {
			choice = (choice + shift) % a.Choices
		}
		request.Action, request.Choice = a.ID, choice
	}
	at.Action, at.Choice = action, request.Choice
	if at.Draws, err = gamelogic.NewDraws(w.seeds[1], gamelogic.DrawContext{
		Algorithm: 1, ClientSeed: []byte("mine"), Module: w.module.Digest(), RoundID: ev.Round, StepNonce: ev.Nonce,
	}); err != nil {
		w.t.Fatal(err)
	}
	out, err := w.module.Play(w.t.Context(), at)
	if err != nil {
		w.t.Fatal(err)
	}
	op := &wallet.Play{
		PlayRequest: request, Basis: ev.Basis, WinMinor: out.WinMinor, Closed: out.Closed, State: out.State, DrawsDigest: out.DrawsDigest,
		Draws: uint32(out.DrawCount), Presentation: out.Presentation,
	}
	for _, name := range out.NextActions {
		a, _ := w.module.Manifest().Action(name)
		op.NextActions |= 1 << a.ID
	}
	return op
}

func (w *world) block(key string, what wallet.Blocked) {
	w.t.Helper()
	w.apply(&wallet.Block{Meta: wallet.Meta{Reason: "a break"}, Wallet: w.id, Key: key, Person: "ann", Blocked: what})
}

// finish buys a feature, in which the player would choose, and has the strategy play it. The
// house may take another choice than that: shift is added to it.
func (w *world) finish(shift uint32) {
	w.t.Helper()
	w.sitAtVault()
	w.apply(w.buy(1))
	w.block("b", wallet.BlockedPlay)
	w.playOn(1, shift)
}

// playOn takes the steps of a blocked player's round until it is over.
func (w *world) playOn(round uint64, shift uint32) {
	w.t.Helper()
	for open := true; open; {
		request, ev, _, err := w.copies["eu"].shard.PreparePlayOn(wallet.Ref{Wallet: w.id, Number: round}, "ann")
		if err != nil {
			w.t.Fatal(err)
		}
		open = w.apply(w.vaultStep(request, &ev, shift)).RoundOpen
	}
}

// refund has persons ask for the stake of the first round to be given back.
func (w *world) refund(persons ...string) {
	w.t.Helper()
	for _, person := range persons {
		w.apply(&wallet.Resolve{Wallet: w.id, Round: 1, Approver: person, Resolution: wallet.Refund})
	}
}

// TestRound_Strategy: in a player's place only the declared strategy decides. Whoever has the
// house choose is found by the nodes, by who reads their journals, and by the player.
func TestRound_Strategy(t *testing.T) {
	for shift, honest := range []bool{true, false, false} {
		w := newWorld(t)
		w.finish(uint32(shift))
		w.closeSession()
		report, err := w.verify()
		if err != nil {
			t.Fatal(err)
		}
		if faults := report.ReplayMismatch; honest != (faults == 0) || !honest && faults != 2 {
			t.Errorf("with a choice that is %d off there are %d faults: %+v", shift, faults, report.Problems)
		}
		r, err := w.export(1)
		if err != nil || r.Steps[0].Person != "" || r.Steps[1].Person != "ann" || r.Resolution != "" || r.ResolutionName() != "play_on" || r.Paid(0) != r.WinMinor {
			t.Fatalf("exported %+v, %v", r, err)
		}
		_, err = record.Replay(t.Context(), w.module, r)
		var mismatch *record.MismatchError
		if honest && err != nil || !honest && (!errors.As(err, &mismatch) || mismatch.Step != 2 || !strings.Contains(err.Error(), "declared strategy")) {
			t.Errorf("the round with a choice that is %d off: %v", shift, err)
		}
	}
}

// TestLedger_SessionGoesOnAfterAResolution: the next round begins with nothing of one that two
// persons ended. The session stays open if the block is lifted before the leader closes it.
func TestLedger_SessionGoesOnAfterAResolution(t *testing.T) {
	w := newWorld(t)
	w.sitAtVault()
	w.apply(w.buy(1))
	w.block("on", wallet.BlockedPlay)
	w.refund("ann", "ben")
	w.block("off", 0)
	w.apply(w.buy(2))
	w.block("again", wallet.BlockedPlay)
	w.playOn(2, 0)
	w.closeSession()
	report, err := w.verify()
	if err != nil {
		t.Fatal(err)
	}
	if report.ReplayMismatch != 0 || report.Revealed != report.Replayed {
		t.Errorf("%d of %d steps are evaluated here: %+v", report.Revealed, report.Replayed, report.Problems)
	}
}

// TestLedger_SessionGoesOnAfterAnIncident: what is played after a frozen round is evaluated too.
func TestLedger_SessionGoesOnAfterAnIncident(t *testing.T) {
	w := newWorld(t)
	w.sitAtVault()
	w.apply(w.buy(1))
	request := wallet.PlayRequest{Wallet: w.id, Session: 1, Step: 2, Action: 2}
	ev, _, err := w.copies["eu"].shard.PreparePlay(request)
	if err != nil {
		t.Fatal(err)
	}
	w.apply(&wallet.Incident{PlayRequest: request, Basis: ev.Basis, Trap: "trap"})
	w.refund("ann", "ben")
	w.module = w.load("harbor-lines") // as the mended build
	mode := w.module.Manifest().Modes[0]
	w.apply(&wallet.Catalogue{
		Game: "ember-vault", Version: "2", Digest: w.module.Digest(), Enabled: true, MinStakeMinor: 1, MaxStakeMinor: 100_000,
		Modes: []wallet.Mode{{ID: mode.ID, Name: mode.Name, CostX100: uint32(mode.CostX100), MaxWinX: uint64(mode.MaxWinX)}},
	})
	w.step = 3
	w.play(func(op *wallet.Play) { op.WinMinor++ })
	w.closeSession()
	w.foundInCopies("the win is")
}

// foundInCopies wants a fault to be found in the files alone, with no node to ask.
func (w *world) foundInCopies(detail string) {
	w.t.Helper()
	report, err := w.copyOut()
	if err != nil {
		w.t.Fatal(err)
	}
	for _, p := range report.Problems {
		if strings.Contains(p.Detail, detail) {
			return
		}
	}
	w.t.Errorf("no problem says %q: %+v", detail, report.Problems)
}

// TestLedger_OtherOffer: the strategy decides among what the journal says was offered, so a
// house that could write another offer there would choose by it.
func TestLedger_OtherOffer(t *testing.T) {
	w := newWorld(t)
	w.sitAtVault()
	bought := w.buy(1)
	bought.NextActions = 1
	w.apply(bought)
	w.block("on", wallet.BlockedPlay)
	w.refund("ann", "ben")
	w.closeSession()
	w.foundInCopies("the offered actions")
}

func TestRound_ShowsResolutionAndPayment(t *testing.T) {
	w := newWorld(t)
	w.sitAtVault()
	bought := w.apply(w.buy(1))
	w.apply(&wallet.NewEpoch{Cluster: "recovered", Epoch: 2})
	w.refund("ann", "ben")
	if r, err := w.export(1); err != nil || r.Resolution != "1" || r.PaidMinor != nil || r.Paid(bought.CostMinor) != bought.CostMinor || !r.SeedDiscarded {
		t.Errorf("exported %+v, %v", r, err)
	}
}
