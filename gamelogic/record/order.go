package record

import (
	"errors"
	"fmt"
)

// CommittedSince is the first ledger version in which the house can commit to a
// session's seed before the session opens.
const CommittedSince = 5

var (
	// ErrChosen means the house knew the player's seed when it committed to its own.
	ErrChosen = errors.New("record: the house could choose its seed")
	// ErrUnshown means the record predates advance seed commitments.
	ErrUnshown = errors.New("record: nothing shows that the house did not choose its seed")
)

// SeedFirst checks that the ledger recorded the house's seed commitment before the
// client seed. Only that order rules out that the house tried seeds until it liked the
// outcomes. Otherwise SeedFirst returns ErrChosen or ErrUnshown.
//
// SeedFirst does not check the seed against the commitment; Replay does. Only the
// player can confirm that they were shown this commitment, and that their seed was new.
func (r *Round) SeedFirst() error {
	switch {
	case r.LedgerVersion == 0:
		return fmt.Errorf("%w: the record does not say when it was committed; export the round again", ErrUnshown)
	case r.CommittedSeq == 0 && r.LedgerVersion < CommittedSince:
		return fmt.Errorf("%w: the session opened under ledger version %d, and advance seed commitments require version %d", ErrUnshown, r.LedgerVersion, CommittedSince)
	case r.CommittedSeq == 0:
		return fmt.Errorf("%w: it generated the seed at sequence %d, when the client seed was already known; the player's client had asked for no commitment", ErrChosen, r.OpenedSeq)
	case r.ClientSeed == "":
		return fmt.Errorf("%w: the player supplied no client seed", ErrChosen)
	case r.CommittedSeq >= r.OpenedSeq:
		return fmt.Errorf("%w: it committed to the seed at sequence %d, but the client seed was already known at %d", ErrChosen, r.CommittedSeq, r.OpenedSeq)
	}
	return nil
}
