package fairness

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/wallet"
)

// CheckRecords makes the checks of a round's records that need neither its module nor its seed.
func CheckRecords(entries []*edgereelv1.JournalEntry) error {
	records, err := decode(entries)
	if err != nil {
		return err
	}
	return (&audit{}).run(records)
}

type decoded struct {
	epoch uint32
	seq   uint64
	op    wallet.Op
	res   *wallet.Result
}

func decode(entries []*edgereelv1.JournalEntry) (records []decoded, _ error) {
	for _, entry := range entries {
		op, res, err := Decode(entry.GetShardSeq(), entry.GetInput(), entry.GetResult())
		if err != nil {
			return nil, err
		}
		records = append(records, decoded{entry.GetEpoch(), entry.GetShardSeq(), op, res})
	}
	return records, nil
}

// audit follows the records of one round. It builds the result that each should have, and compares
// the whole struct, so that a field that it does not know must be zero. It shares no arithmetic
// with the ledger that it checks.
type audit struct {
	manifest *gamelogic.Manifest // nil if the module is missing

	commit  *wallet.CommitSeed
	opening *wallet.OpenSession
	// first and basis are those of the round's first step.
	first    *wallet.PlayRequest
	basis    wallet.Basis
	previous *wallet.Result
	ended    bool
	// seamless and funded are true once any record has shown a casino's bet, or a balance.
	seamless, funded bool

	// won is what the player is owed so far, and capped is what a grant's maximum took from it.
	price, won, capped      amount
	debitMinor, repaidMinor int64

	// hit is the step that hit tier, and jackpot is the round's claim or prize.
	hit     *wallet.Play
	tier    wallet.JackpotTier
	jackpot wallet.JackpotResult
	// potMinor is the pot by which the shard decided the draw since cap rule 2, or 0.
	potMinor int64
}

func (a *audit) run(records []decoded) error {
	for _, r := range records {
		if err := a.check(r, records[0].res); err != nil {
			return fmt.Errorf("record %d (%s): %w", r.seq, r.op.Kind(), err)
		}
		a.previous = r.res
	}
	return nil
}

// adjacent reports whether the wallet did nothing between the previous record and this one.
func (a *audit) adjacent(got *wallet.Result) bool {
	return a.previous != nil && got.WalletSeq == a.previous.WalletSeq+1
}

func (a *audit) check(r decoded, earliest *wallet.Result) error {
	got := r.res
	if a.previous != nil && got.WalletSeq <= a.previous.WalletSeq {
		return errors.New("the wallet's sequence does not increase")
	}
	if min(got.BalanceBeforeMinor, got.BalanceMinor, got.HeldMinor, got.DebtMinor, got.CostMinor, got.WinMinor, got.RoundWinMinor) < 0 {
		return errors.New("an amount is negative")
	}
	a.seamless = a.seamless || !got.Casino.Bet.IsZero()
	if a.funded = a.funded || got.BalanceBeforeMinor != 0; a.seamless && a.funded {
		return errors.New("the round leaves the payment to the casino, but the wallet has a balance of its own")
	}
	want := &wallet.Result{
		Kind: r.op.Kind(), Effect: wallet.Applied, Epoch: r.epoch, Seq: r.seq, Wallet: earliest.Wallet, Currency: earliest.Currency,
		// These affect neither the outcome nor the money.
		TimeMS: got.TimeMS, WalletSeq: got.WalletSeq, Back: got.Back, BackFar: got.BackFar, Jurisdiction: got.Jurisdiction, Reality: got.Reality,
	}
	// Until apply returns, want holds only the changes of the wallet's amounts.
	if err := a.apply(r.op, got, want); err != nil {
		return err
	}
	if a.adjacent(got) {
		want.BalanceBeforeMinor = a.previous.BalanceMinor
		want.HeldMinor += a.previous.HeldMinor
		want.DebtMinor += a.previous.DebtMinor
	} else {
		want.BalanceBeforeMinor, want.HeldMinor, want.DebtMinor = got.BalanceBeforeMinor, got.HeldMinor, got.DebtMinor
	}
	want.BalanceMinor += want.BalanceBeforeMinor
	return difference("", reflect.ValueOf(*got), reflect.ValueOf(*want))
}

func difference(name string, got, want reflect.Value) error {
	if got.Equal(want) {
		return nil
	}
	if got.Kind() != reflect.Struct {
		return fmt.Errorf("result%s is %q, but should be %q", name, fmt.Sprint(got), fmt.Sprint(want))
	}
	var err error
	for i := 0; err == nil; i++ {
		err = difference(name+"."+got.Type().Field(i).Name, got.Field(i), want.Field(i))
	}
	return err
}

// require returns an error with the given text unless ok is true.
func require(ok bool, problem string) error {
	if ok {
		return nil
	}
	return errors.New(problem)
}

func (a *audit) apply(op wallet.Op, got, want *wallet.Result) error {
	switch o := op.(type) {
	case *wallet.CommitSeed:
		a.commit, want.Session, want.Commitment = o, o.Session, o.Commitment
		return require(a.previous == nil && o.Epoch == want.Epoch, "the commitment is out of place")
	case *wallet.OpenSession:
		return a.open(o, got, want)
	}
	if a.opening == nil {
		return errors.New("no record opens its session")
	}
	want.Game, want.Session = a.opening.Game, a.opening.Session
	if o, ok := op.(*wallet.PayJackpot); ok {
		return a.postPrize(o, got, want)
	}
	if a.jackpot.Pending {
		return errors.New("the round's jackpot claim has not been paid")
	}
	switch o := op.(type) {
	case *wallet.Play:
		if err := cmp.Or(a.step(&o.PlayRequest, o.Basis, want), a.draw(o, got)); err != nil {
			return err
		}
		a.ended = o.Closed && !a.jackpot.Pending
		if want.RoundOpen, want.DrawsDigest = !a.ended, o.DrawsDigest; !o.Closed {
			want.NextActions = o.NextActions
		}
		return a.postPlay(o, got, want)
	case *wallet.Incident:
		if err := a.step(&o.PlayRequest, o.Basis, want); err != nil {
			return err
		}
		a.ended = a.first == &o.PlayRequest
		want.RoundOpen, want.DrawsDigest, want.Incident = !a.ended, o.DrawsDigest, o.Trap
		a.postIncident(got, want)
		return require(o.Trap != "", "the incident names no failure")
	case *wallet.Resolve:
		if a.first == nil || a.ended || o.Resolution != wallet.Refund && o.Resolution != wallet.PayWinSoFar {
			return errors.New("it is no resolution of an open round")
		}
		a.ended, want.Round, want.Resolved = true, a.basis.Round, true
		a.postResolution(o.Resolution, got, want)
		return nil
	case *wallet.CloseSession:
		if !a.ended {
			return errors.New("the session closes before the round has ended")
		}
		want.Commitment, want.Seed = a.opening.Commitment, o.Seed
		return require(wallet.SeedCommitment(o.Seed) == want.Commitment, "the seed does not match the commitment")
	}
	return errors.New("it is no part of a round")
}

func (a *audit) open(o *wallet.OpenSession, got, want *wallet.Result) error {
	switch c := a.commit; {
	case a.opening != nil || o.Epoch != want.Epoch:
		return errors.New("the opening is out of place")
	case c != nil && (c.Commitment != o.Commitment || c.KeyID != o.KeyID || !bytes.Equal(c.Sealed, o.Sealed)):
		return errors.New("the session does not use the committed seed")
	case a.manifest != nil && a.manifest.ID != o.Game:
		return fmt.Errorf("the session is of the game %q, but the module is of %q", o.Game, a.manifest.ID)
	}
	a.opening = o
	want.Game, want.Session, want.Commitment, want.SeedSeq = o.Game, o.Session, o.Commitment, got.SeedSeq
	if a.commit != nil && got.SeedSeq != 0 {
		want.SeedSeq = a.previous.Seq
	}
	return nil
}

// step checks what a Play and an Incident have in common.
func (a *audit) step(req *wallet.PlayRequest, basis wallet.Basis, want *wallet.Result) error {
	if a.first == nil {
		a.first, a.basis = req, basis
	}
	want.Round, want.Step, want.Nonce, want.Digest = a.basis.Round, req.Step, req.Step, a.basis.Digest
	switch {
	case basis.Nonce != req.Step || req.Step == 0:
		return fmt.Errorf("step %d was drawn with nonce %d", req.Step, basis.Nonce)
	case req.Session != want.Session || basis.Epoch != want.Epoch || basis.Digest != want.Digest:
		return errors.New("the step has another session, epoch or module than its round")
	case !a.allows(req):
		return fmt.Errorf("the game does not allow action %d with choice %d here", req.Action, req.Choice)
	case req.Debit.Bet.IsZero() && req.Debit.BalanceMinor != 0:
		return errors.New("the casino's debit names no bet")
	case req == a.first:
		return require(req.StakeMinor > 0 && req.Person == "", "the round does not begin with the player's stake")
	case req.Step != a.previous.Step+1 || a.previous.NextActions>>req.Action&1 == 0:
		return fmt.Errorf("the previous record does not offer action %d for step %d", req.Action, req.Step)
	}
	sameTerms := (req.Mode == "" || req.Mode == a.first.Mode) && (req.GrantID == "" || req.GrantID == a.first.GrantID)
	return require(sameTerms && req.StakeMinor == 0 && req.Debit == wallet.Debit{}, "a later step changes the round's mode, stake or grant")
}

// allows exempts sessions of draw algorithm 1, because early releases left this check to the module.
func (a *audit) allows(req *wallet.PlayRequest) bool {
	switch {
	case a.manifest == nil || a.opening.Algorithm == uint32(gamelogic.AlgorithmHMACChaCha20):
		return true
	case req == a.first:
		return req.Choice == 0 && (req.Action == 0 || req.Action == a.manifest.Actions[0].ID)
	}
	return slices.ContainsFunc(a.manifest.Actions, func(x gamelogic.Action) bool { return x.ID == req.Action && x.CheckChoice(req.Choice) == nil })
}
