package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/audit/checkpoint"
	"github.com/edgereel/edgereel/audit/fairness"
	"github.com/edgereel/edgereel/audit/roundproof"
	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/cmd/internal/studio"
	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/internal/textfile"
)

// roundVerify is `edgereel round verify`.
type roundVerify struct {
	studioReplay
	Shown      string `help:"The commitment that the player saw before sending their client seed (the wallet's next_commitment at that time)." placeholder:"HEX"`
	ClientSeed string `help:"The seed that the player chose after seeing that commitment, and had never used before." placeholder:"TEXT"`
	Keys       string `help:"The voters' public keys, as ledger watch stores them. --record must then be a proof." placeholder:"FILE" type:"existingfile"`
	Strict     bool   `help:"Exit with 11 if the round is only consistent."`
}

func (*roundVerify) Help() string {
	return `Checks a round's signature, the order of its seeds, its draws, its outcome, the
money that the ledger moved and its ending, and prints the result of each check.
With --keys, it checks a proof from ledger export-round --proof or the play page offline.

A round is fair if every check passed, which needs --keys, --shown and --client-seed.
It is consistent if a check rests on an assumption, which the output names. The check
is incomplete if evidence is missing, such as the module or a record's signature, or if
this binary is too old to judge. docs/reference/proofs.md says what a proof does not show.

Exit codes: 0 fair or consistent, 10 not fair or the proof is invalid, 11 incomplete or
the proof's key is not in --keys, 12 the round cannot be verified yet because its seed
is still sealed, 1 any other error.

Examples:
  edgereel round verify --round 0cb30b8a8b7d663d33639ba1b41011ae-41
  edgereel round verify --module game.wasm --record proof.json --keys checkpoints/keys`
}

// Run verifies the round.
func (v *roundVerify) Run(ctx context.Context, std *streams) (err error) {
	e := fairness.Evidence{Shown: v.Shown, ClientSeed: v.ClientSeed}
	var signed *studio.Signed
	switch {
	case v.Keys != "":
		signed, err = v.openProof(ctx, std, &e)
	case v.Round != "":
		e.Round, err = fetchRound(ctx, reachFlags{Cluster: v.Cluster}, v.Round, func(ctx context.Context, cfg verify.Config, ref string) (r *record.Round, err error) {
			r, e.Records, err = verify.RoundRecords(ctx, cfg, ref)
			return r, err
		})
	default:
		e.Round, err = v.find(ctx, std)
	}
	if err != nil {
		return studioFailure(err)
	}
	return studioFailure(v.Verify(ctx, std.out, e, signed, v.Strict))
}

// openProof checks a proof's signature, and adds its contents to the evidence.
func (v *roundVerify) openProof(ctx context.Context, std *streams, e *fairness.Evidence) (*studio.Signed, error) {
	if v.Record == "" && v.Round == "" {
		return nil, usage("--keys needs a proof in --record, or a round in --round")
	}
	text, err := textfile.ReadUnchecked(v.Keys)
	if err != nil {
		return nil, fmt.Errorf("read --keys: %w", err)
	}
	keys, err := checkpoint.ParseKeys(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", v.Keys, err)
	}
	if v.Round != "" {
		text, err = fetchRound(ctx, reachFlags{Cluster: v.Cluster}, v.Round, verify.Proof)
	} else {
		text, err = v.ReadText(std.in)
	}
	if err != nil {
		return nil, err
	}
	if _, err := record.Parse(text); err == nil || errors.Is(err, record.ErrTooOld) {
		return nil, &failure{ExitUnproved, errors.New("the check is incomplete, because the record is unsigned: export a proof with edgereel ledger export-round --proof")}
	}
	proved, records, err := verify.OpenProof(text, keys)
	switch {
	case errors.Is(err, record.ErrTooOld):
		return nil, err
	case errors.Is(err, roundproof.ErrUnreadable):
		return nil, fmt.Errorf("the round was not checked: %w", err)
	case errors.Is(err, checkpoint.ErrUnknownKey):
		return nil, &failure{ExitUnproved, fmt.Errorf("the round is not proved: %w; get the present keys from a source that you trust", err)}
	case err != nil:
		return nil, &failure{ExitVerdict, fmt.Errorf("the proof is NOT valid: %w", err)}
	case v.Round != "" && v.Round != proved.Round.Round:
		return nil, &failure{ExitVerdict, fmt.Errorf("the proof is NOT valid: it is that of round %s", proved.Round.Round)}
	}
	e.Round, e.Records, e.Signer = proved.Round, records, proved.Signer
	return &studio.Signed{Origin: proved.Origin, Size: proved.Size, Signer: proved.Signer}, nil
}
