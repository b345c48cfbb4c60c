package record

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/edgereel/edgereel/internal/jsonformat"
)

// Kind and Version identify the JSON format of a Round.
const (
	Kind    = "edgereel.round"
	Version = 1
)

// Round holds all inputs and outcomes of a round. Digests, seeds and states are
// lower-case hexadecimal.
type Round struct {
	Schema       int    `json:"schema"`
	Kind         string `json:"kind"`     // edgereel.round
	Round        string `json:"round"`    // wallet-number
	RoundID      uint64 `json:"round_id"` // round number within the wallet
	Session      string `json:"session"`
	Game         string `json:"game"`
	ModuleDigest string `json:"module_digest"` // module that evaluated the round
	Algorithm    uint32 `json:"algorithm"`     // draw algorithm
	Commitment   string `json:"commitment"`    // seed commitment, known before any wager
	ClientSeed   string `json:"client_seed"`   // text
	Seed         string `json:"seed"`          // empty until the session is closed
	Mode         string `json:"mode"`
	StakeMinor   int64  `json:"stake_minor"`
	WinMinor     int64  `json:"win_minor"` // total of all steps
	Closed       bool   `json:"closed"`
	// LedgerVersion is the shard's ledger version when the session opened, or a lower bound. OpenedSeq
	// is the journal sequence number of that opening, which holds the client seed.
	// CommittedSeq is the sequence number of the advance seed commitment, or 0 if
	// there was none. Records written by v0.1.0 have none of these fields.
	LedgerVersion uint8  `json:"ledger_version,omitempty"`
	OpenedSeq     uint64 `json:"opened_seq,omitempty"`
	CommittedSeq  uint64 `json:"committed_seq,omitempty"`
	// Resolution is "1" if staff refunded the round, "2" if they paid its win so far, and
	// otherwise empty.
	Resolution string `json:"resolution,omitempty"`
	// PaidMinor is what the ledger paid for a free round that was capped or refunded, or for a
	// round whose payout the wallet's carry or a jackpot changed. It is omitted for all other rounds.
	PaidMinor *int64 `json:"paid_minor,omitempty"`
	// SeedDiscarded is true if a recovery ended the session without revealing its seed.
	SeedDiscarded bool   `json:"seed_discarded,omitempty"`
	Steps         []Step `json:"steps"`
	// WinFraction is the win beyond WinMinor, over gamelogic.FractionsPerMinor.
	WinFraction int64 `json:"win_fraction,omitempty"`
	// Jackpot is omitted unless the round took part in a pool.
	Jackpot *Jackpot `json:"jackpot,omitempty"`
}

// Refunded reports whether staff returned the round's cost and voided its wins.
func (r *Round) Refunded() bool { return r.Resolution == "1" }

// ResolutionName returns refund, pay_win_so_far or play_on. It returns "" if the round is open
// or its player finished it.
func (r *Round) ResolutionName() string {
	switch {
	case r.Refunded():
		return "refund"
	case r.Resolution == "2":
		return "pay_win_so_far"
	case r.Closed && len(r.Steps) > 0 && r.Steps[len(r.Steps)-1].Person != "":
		return "play_on"
	}
	return r.Resolution
}

// Paid returns what the ledger paid according to the record, which is 0 while the round is
// open. Only a refund needs costMinor, which follows from the module's manifest.
func (r *Round) Paid(costMinor int64) int64 {
	switch {
	case r.PaidMinor != nil:
		return *r.PaidMinor
	case r.Refunded():
		return costMinor
	case r.Closed && !r.Jackpot.IsPending() || r.Resolution != "":
		return r.WinMinor
	}
	return 0
}

// Step is one player action and its outcome.
type Step struct {
	ShardSeq uint64 `json:"shard_seq"` // sequence number in the journal
	Step     uint64 `json:"step"`      // step number within the session
	Nonce    uint64 `json:"nonce"`     // enters the draws, and must equal step
	Action   uint32 `json:"action"`
	Choice   uint32 `json:"choice"`
	// Person is the staff member who had the declared strategy play this step on the
	// player's behalf. It is empty if the player played the step.
	Person string `json:"person,omitempty"`
	// StateHash is the hash of the step's input state. It is all zeros for the first
	// step.
	StateHash    string `json:"state_hash"`
	WinMinor     int64  `json:"win_minor"`
	Closed       bool   `json:"closed"`
	NextActions  uint32 `json:"next_actions"` // bit mask
	State        string `json:"state"`
	Draws        uint32 `json:"draws"`
	DrawsDigest  string `json:"draws_digest"`
	Presentation []byte `json:"presentation"` // base64
	// Incident is the kind of module fault, if any. If it is set, the outcome contains
	// only the draws.
	Incident string `json:"incident,omitempty"`
	// WinFraction is the win beyond WinMinor, over gamelogic.FractionsPerMinor.
	WinFraction int64 `json:"win_fraction,omitempty"`
}

var (
	// ErrRecord means the record is malformed or has an unsupported version.
	ErrRecord = errors.New("record: cannot be read")
	// ErrTooOld means that the evidence has a format or a draw algorithm that this build does not
	// know. It says nothing about whether the evidence is honest.
	ErrTooOld = errors.New("this verifier is too old to judge, so use a newer release of edgereel")
	// ErrSealed means the session is still open, so its seed is not revealed.
	ErrSealed = errors.New("record: the seed is still sealed: close the session or wait until it expires, then export the round again")
	// ErrSeed means the seed is not the one that the session committed to.
	ErrSeed = errors.New("record: the seed does not match the commitment")
	// ErrModule means the round was played with a different game.
	ErrModule = errors.New("record: another module")
	// ErrMissing means a step is missing.
	ErrMissing = errors.New("record: a step is missing")
)

// MismatchError describes the first difference between a record and its replay.
type MismatchError struct {
	Step                 int // from 1, within the round
	Field                string
	Recorded, Recomputed string
}

func (e *MismatchError) Error() string {
	return fmt.Sprintf("record: step %d: %s is recorded as %s, but replays as %s", e.Step, e.Field, e.Recorded, e.Recomputed)
}

// Parse parses the JSON record of a round. It rejects unknown fields, trailing data
// and unsupported schema versions.
func Parse(b []byte) (*Round, error) {
	if err := jsonformat.Newer[Round](b, Kind, Version); err != nil {
		return nil, fmt.Errorf("%w: %w: %w", ErrRecord, err, ErrTooOld)
	}
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	r := &Round{}
	if err := d.Decode(r); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRecord, err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%w: more than one JSON value", ErrRecord)
	}
	switch {
	case r.Kind != Kind:
		return nil, fmt.Errorf("%w: its kind is %q, want %q", ErrRecord, r.Kind, Kind)
	case r.Schema != Version:
		return nil, fmt.Errorf("%w: version %d, but this binary supports %d", ErrRecord, r.Schema, Version)
	}
	return r, nil
}

// digest decodes 64 hexadecimal digits into 32 bytes.
func digest(field, text string) (d [32]byte, err error) {
	b, err := hex.DecodeString(text)
	if err != nil || len(b) != len(d) {
		return d, fmt.Errorf("%w: %s is %d characters, want 64 hexadecimal digits", ErrRecord, field, len(text))
	}
	copy(d[:], b)
	return d, nil
}
