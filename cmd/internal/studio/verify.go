package studio

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"strings"
	"unicode"

	"github.com/edgereel/edgereel/audit/fairness"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/record"
)

// RoundCheck is one check of `edgereel round verify`.
type RoundCheck struct {
	Name   string `json:"name"`   // signature, seeds, draws, outcome, ledger, ending or jackpot
	Result string `json:"result"` // passed, assumed, unchecked or failed
	Detail string `json:"detail"`
}

var verdictTexts = map[string]string{
	fairness.Fair:       "The round is fair, if the module and the bet above are those that the player chose.",
	fairness.Consistent: "The round is consistent: no check failed, but it is fair only if what was assumed is true.",
	fairness.Incomplete: "The check is incomplete, so the round is shown to be neither fair nor unfair.",
	fairness.Unfair:     "The round is NOT fair.",
}

// Verify judges a round and prints every check. signed is nil unless the round comes from a proof.
// If strict is true, a verdict that rests on an assumption counts as unproved.
func (p *Replay) Verify(ctx context.Context, out io.Writer, e fairness.Evidence, signed *Signed, strict bool) error {
	if p.Seed != "" {
		// Nobody has signed the flag, so a wrong one must not convict the house.
		seed, err := hex.DecodeString(p.Seed)
		if err != nil || len(seed) != 32 || digestText(gamelogic.Commitment([32]byte(seed))) != e.Round.Commitment {
			return fmt.Errorf("%w: --seed does not match the commitment: correct it, or export the round again once its session is closed", ErrFlag)
		}
	}
	report, judged, err := p.judge(ctx, e)
	if err != nil {
		return err
	}
	report.ModuleDigest, report.Signed, report.Verdict = e.Round.ModuleDigest, signed, judged.Verdict
	if len(e.Records) > 0 {
		report.CostMinor, report.PaidMinor = &judged.CostMinor, judged.PaidMinor
	}
	for _, c := range judged.Checks {
		report.Checks = append(report.Checks, RoundCheck(c))
	}
	if p.JSON {
		err = printJSON(out, report)
	} else {
		err = report.printChecks(out, e.Round)
	}
	switch {
	case err != nil:
		return err
	case judged.Verdict == fairness.Unfair:
		return ErrNo
	case report.Sealed && !report.SeedDiscarded:
		return ErrNotYet
	case judged.Verdict == fairness.Fair, judged.Verdict == fairness.Consistent && !strict:
		return nil
	}
	return ErrUnproved
}

func (r *ReplayReport) printChecks(out io.Writer, round *record.Round) error {
	r.printSteps(out)
	if r.CostMinor != nil {
		fmt.Fprintf(out, "bet        game %q, from step %d of session %s\n", round.Game, round.Steps[0].Step, round.Session)
		for i, s := range round.Steps {
			if s.Choice != 0 {
				fmt.Fprintf(out, "           choice %d in step %d of the round\n", s.Choice, i+1)
			}
		}
		fmt.Fprintf(out, "amounts    the ledger debited %d and paid %d\n", *r.CostMinor, r.PaidMinor)
	}
	if s := r.Signed; s != nil {
		fmt.Fprintf(out, "The round is in the first %d records of the ledger %q, as signed by %s.\n", s.Size, s.Origin, s.Signer)
	}
	for _, c := range r.Checks {
		fmt.Fprintf(out, "%-10s %-9s  %s\n", c.Name, c.Result, oneLine(c.Detail))
	}
	text := verdictTexts[r.Verdict]
	if r.Sealed && r.Verdict == fairness.Incomplete {
		text = r.comparison()
	}
	_, err := fmt.Fprintln(out, text)
	return err
}

// oneLine keeps a record's text from forging or hiding lines of the output.
func oneLine(text string) string {
	return strings.Join(strings.FieldsFunc(text, unicode.IsControl), " ")
}
