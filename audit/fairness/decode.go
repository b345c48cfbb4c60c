package fairness

import (
	"cmp"
	"fmt"

	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/wallet"
)

// Decode decodes a journal record for a verifier. Every error is [record.ErrTooOld], because a
// field of a later release cannot be told from a malformed one. The caller detects corruption
// beforehand, by the record's hash.
//
// The activation of a later ledger version is no error, so a verifier keeps working until the
// cluster uses something new.
func Decode(seq uint64, input, result []byte) (wallet.Op, *wallet.Result, error) {
	op, opErr := wallet.DecodeOp(input)
	res, resErr := wallet.DecodeResult(result)
	if err := cmp.Or(opErr, resErr); err != nil {
		return nil, nil, fmt.Errorf("record %d has an unknown format (%w): %w", seq, err, record.ErrTooOld)
	}
	if opening, ok := op.(*wallet.OpenSession); ok {
		if err := record.CheckAlgorithm(opening.Algorithm); err != nil {
			return nil, nil, fmt.Errorf("record %d: %w", seq, err)
		}
	}
	return op, res, nil
}
