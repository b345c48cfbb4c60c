// Package fairness judges one round. It assumes that the house wrote, signed and selected the
// records, so it recomputes what it can and names what it has to take on trust.
// docs/reference/proofs.md describes the checks.
package fairness

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/wallet"
)

// The results of one check.
const (
	Passed    = "passed"
	Assumed   = "assumed" // it rests on a fact that no proof contains
	Unchecked = "unchecked"
	Failed    = "failed"
)

// The verdicts, which follow from the worst result in the same order.
const (
	Fair       = "fair"
	Consistent = "consistent"
	Incomplete = "incomplete"
	Unfair     = "unfair"
)

// Evidence is what is known about a round. Only Round is required.
type Evidence struct {
	Round *record.Round
	// Records are the journal records from which Round was assembled. They come from a proof
	// that Signer has signed or, if Signer is empty, straight from a node.
	Records []*edgereelv1.JournalEntry
	Signer  string
	Game    gamelogic.Game
	// Shown is the commitment that the player saw, and ClientSeed is the seed that they then chose.
	Shown, ClientSeed string
}

// Check is the result of one check.
type Check struct{ Name, Result, Detail string }

// Report is the judgement of a round.
type Report struct {
	Verdict string
	Checks  []Check
	// Replayed and ReplayErr are the results of record.Replay. ReplayErr also reports a wrong jackpot draw.
	Replayed  []record.Replayed
	ReplayErr error
	// OrderErr is nil if nothing contradicts that the house committed to its seed first.
	OrderErr error
	// CostMinor and PaidMinor are what the records state, whether or not that is right.
	CostMinor, PaidMinor int64
}

// Judge makes every check that the evidence allows. The report is not valid if ctx has ended.
func Judge(ctx context.Context, e Evidence) *Report {
	r := &Report{OrderErr: e.order()}
	records, err := decode(e.Records)
	if r.ReplayErr = cmp.Or(err, record.CheckAlgorithm(e.Round.Algorithm)); r.ReplayErr != nil {
		r.Verdict = Incomplete
		r.add("outcome")(Unchecked, r.ReplayErr.Error())
		return r
	}
	var manifest *gamelogic.Manifest
	switch {
	case e.Game != nil:
		r.Replayed, r.ReplayErr = record.Replay(ctx, e.Game, e.Round)
		if digest := e.Game.Digest(); hex.EncodeToString(digest[:]) == e.Round.ModuleDigest {
			manifest = e.Game.Manifest()
		}
	case e.Round.Seed == "":
		r.ReplayErr = record.ErrSealed
	default:
		r.ReplayErr = fmt.Errorf("%w: the round was played by %.64q, which is not built in", record.ErrModule, e.Round.ModuleDigest)
	}
	r.add("signature")(e.signature())
	r.add("seeds")(e.seeds(r.OrderErr))
	r.add("draws")(draws(e.Round, r.ReplayErr))
	r.add("outcome")(outcome(e.Round, r.ReplayErr))
	r.add("ledger")(r.ledger(records, manifest))
	r.add("ending")(ending(e.Round))
	if e.Round.Jackpot != nil {
		result, detail := redraw(e.Round)
		if r.add("jackpot")(result, detail); result == Failed && r.ReplayErr == nil {
			r.ReplayErr = errors.New(detail)
		}
	}
	switch {
	case len(e.Records) == 0: // anyone can write such a file, so it convicts nobody
		r.Verdict = Incomplete
	case r.has(Failed):
		r.Verdict = Unfair
	case r.has(Unchecked):
		r.Verdict = Incomplete
	case r.has(Assumed):
		r.Verdict = Consistent
	default:
		r.Verdict = Fair
	}
	return r
}

func (r *Report) add(name string) func(result, detail string) {
	return func(result, detail string) {
		r.Checks = append(r.Checks, Check{name, result, strings.TrimPrefix(detail, "record: ")})
	}
}

func (r *Report) has(result string) bool {
	return slices.ContainsFunc(r.Checks, func(c Check) bool { return c.Result == result })
}

func (e *Evidence) signature() (result, detail string) {
	switch {
	case len(e.Records) == 0:
		return Unchecked, "the record is unsigned, so anyone could have written it; ask for a proof"
	case e.Signer == "":
		return Assumed, "the records come straight from the cluster; pass --keys to have them signed"
	}
	return Passed, e.Signer + " has signed a ledger that includes every record"
}

func (e *Evidence) order() error {
	switch r := e.Round; {
	case e.Shown != "" && !strings.EqualFold(e.Shown, r.Commitment):
		return fmt.Errorf("%w: the player was shown the commitment %.64s, but the session used %s", record.ErrChosen, e.Shown, r.Commitment)
	case e.ClientSeed != "" && e.ClientSeed != r.ClientSeed:
		return fmt.Errorf("%w: the player chose the client seed %q, but the session used %q", record.ErrChosen, e.ClientSeed, r.ClientSeed)
	}
	return e.Round.SeedFirst()
}

func (e *Evidence) seeds(order error) (result, detail string) {
	switch {
	case errors.Is(order, record.ErrChosen):
		return Failed, order.Error()
	case order != nil:
		return Unchecked, order.Error()
	case e.Shown == "" || e.ClientSeed == "":
		return Assumed, fmt.Sprintf("the commitment precedes the session in the ledger; only the player can confirm, with --shown and --client-seed, "+
			"that they saw it first and that %q was their own, new seed", e.Round.ClientSeed)
	}
	return Passed, "the session used the commitment that the player saw, and the seed that they then chose"
}

func draws(r *record.Round, replay error) (result, detail string) {
	switch {
	case replay != nil:
		return Unchecked, "the draws were not reproduced"
	case r.Algorithm == uint32(gamelogic.AlgorithmHMACChaCha20):
		return Assumed, "draw algorithm 1 also uses the round number and the module's digest, which the house set after it knew the client seed"
	}
	return Passed, "the draws follow from the committed seed, the client seed and the step number alone"
}

func outcome(r *record.Round, replay error) (result, detail string) {
	switch {
	case replay == nil:
		return Passed, "the module reproduces every step bit for bit"
	case errors.Is(replay, record.ErrSealed) && r.SeedDiscarded:
		return Unchecked, "a recovery of the cluster ended the session without revealing the seed"
	case errors.Is(replay, record.ErrModule):
		return Unchecked, fmt.Sprintf("the module %.64q is missing: pass it with --module; an auditor gets it with ledger export-round --save-module", r.ModuleDigest)
	case errors.Is(replay, record.ErrSealed), errors.Is(replay, record.ErrRecord):
		return Unchecked, replay.Error()
	}
	return Failed, replay.Error()
}

func (r *Report) ledger(records []decoded, manifest *gamelogic.Manifest) (result, detail string) {
	if len(records) == 0 {
		return Unchecked, "an unsigned record does not show what was debited or paid"
	}
	r.CostMinor, r.PaidMinor = statedAmounts(records)
	a := &audit{manifest: manifest}
	switch err := a.run(records); {
	case err != nil:
		return Failed, err.Error()
	case manifest == nil:
		return Unchecked, "the payment and the balances follow from the recorded wins, but only the module has the round's price"
	case a.repaidMinor != 0:
		return Unchecked, fmt.Sprintf("%d of the payment did not reach the balance, which is right only if the wallet's statement shows such a debt", a.repaidMinor)
	case !a.capped.isZero():
		return Assumed, fmt.Sprintf("grant %q limited the win: its steps won %d, and the ledger paid %d. Compare that with the grant's maximum",
			a.first.GrantID, a.won.plus(a.capped).minor, r.PaidMinor)
	case a.previous.Kind != wallet.KindCloseSession:
		return Assumed, "the amounts follow from the stake and the wins, but the session's closing record is absent and could contradict them"
	case a.first != nil && !a.first.Debit.Bet.IsZero():
		return Passed, fmt.Sprintf("the records agree, and the amounts that the casino had to book for bet %s follow from the stake and the wins", a.first.Debit.Bet)
	}
	return Passed, "the records agree, and the debit, the payment and the balances follow from the stake and the wins"
}

// ending accepts a resolution only after an incident, which the replay reproduces. Otherwise staff
// could stop a round before its big win, and the proof could omit its last steps.
func ending(r *record.Round) (result, detail string) {
	failed := len(r.Steps) > 0 && r.Steps[len(r.Steps)-1].Incident != ""
	switch {
	case r.Jackpot.IsPending():
		return Unchecked, "the round is waiting for its jackpot"
	case r.Closed && slices.ContainsFunc(r.Steps, func(s record.Step) bool { return s.Person != "" }):
		return Assumed, "the game's declared strategy played on, which is right only if the player had left the round or was blocked"
	case r.Closed:
		return Passed, "the round was played to its end"
	case failed && len(r.Steps) == 1:
		return Passed, "the module failed in the first step, so the round cost nothing"
	case failed && r.Resolution != "":
		return Assumed, "the module failed, and staff chose between a refund and the win so far"
	case r.Resolution != "":
		return Unchecked, "staff ended the round, and nothing shows that it could not continue or that no step is left out"
	}
	return Unchecked, "the round is still open"
}
