package verify

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/roundproof"
	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/wallet"
)

// Proof returns the proof file of a closed round, which [OpenProof] checks offline. It needs a
// running cluster, and returns ErrNoRound and ErrNoNode like [Round].
func Proof(ctx context.Context, cfg Config, ref string) ([]byte, error) {
	want, err := wallet.ParseRef(ref)
	if err != nil {
		return nil, err
	}
	res, err := export(ctx, cfg, want, true)
	return []byte(res.GetProofJson()), err
}

// Proved is a round whose records a voter has signed for.
type Proved struct {
	Round *record.Round
	// Origin and Size are those of the checkpoint, and Signer is the name of its key.
	Origin, Signer string
	Size           int64
}

// OpenProof checks that one of the verifier keys has signed a tree that includes the records of a
// proof file, and that they make up a closed round. The caller still has to check the records'
// results, to replay the round, and to check its price and the order of its seeds.
func OpenProof(text []byte, keys []string) (*Proved, []*edgereelv1.JournalEntry, error) {
	file, signed, err := roundproof.Open(text, keys)
	if err != nil {
		return nil, nil, err
	}
	want, err := wallet.ParseRef(file.Round)
	if err != nil {
		return nil, nil, err
	}
	var entries []*edgereelv1.JournalEntry
	for _, r := range file.Records {
		entries = append(entries, &edgereelv1.JournalEntry{Epoch: r.Epoch, ShardSeq: r.ShardSeq, Input: r.Input, Result: r.Result, Seed: file.Seed})
	}
	x, opening, err := assemble(want, entries, signed.Origin.Epoch)
	if err != nil {
		return nil, nil, err
	}
	round := &x.round
	switch {
	case round.Round != file.Round:
		return nil, nil, fmt.Errorf("the records are those of round %s", round.Round)
	case opening.SeedSeq != 0 && opening.SeedSeq != opening.Seq && opening.SeedSeq != round.CommittedSeq:
		return nil, nil, fmt.Errorf("the proof lacks record %d, which commits to the seed", opening.SeedSeq)
	case file.Seed != nil && (len(file.Seed) != len(wallet.Hash{}) || hex.EncodeToString(file.Seed) != round.Seed ||
		wallet.SeedCommitment([32]byte(file.Seed)) != opening.Commitment):
		return nil, nil, errors.New("the seed does not match the session's commitment")
	case file.Seed != nil && opening.Epoch >= signed.Origin.Epoch:
		// Only a recovery ends a session without a record.
		return nil, nil, errors.New("the proof has the seed, but not from the record that closes the session")
	}
	if err := checkWhole(round); err != nil {
		return nil, nil, err
	}
	return &Proved{Round: round, Origin: signed.Origin.String(), Signer: signed.Signer, Size: signed.Size}, x.records, nil
}

// checkWhole checks that no step is left out, which a replay would notice only if the seed is revealed.
func checkWhole(r *record.Round) error {
	first := r.Steps[0]
	for i, s := range r.Steps {
		if s.Step != first.Step+uint64(i) {
			return fmt.Errorf("the proof lacks step %d of the session", first.Step+uint64(i))
		}
	}
	switch {
	case r.StakeMinor == 0:
		return errors.New("the proof lacks the round's first step")
	case r.Jackpot.IsPending():
		return errors.New("the proof lacks the payment of the round's jackpot claim")
	case !r.Closed && r.Resolution == "" && first.Incident == "":
		return errors.New("the proof lacks the end of the round")
	}
	return nil
}
