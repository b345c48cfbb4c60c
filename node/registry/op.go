package registry

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// docVersion is the format version of encoded results. Snapshots use it too while the
// registry runs version 1 of its rules (see rules.go).
const docVersion = 1

// Op is one operation. Exactly one of the pointers is set.
type Op struct {
	// Version selects the rules that apply to the operation. The leader sets it.
	Version int `json:"version"`
	// ID is the idempotency key. A retry of an applied operation returns the original
	// result and changes nothing.
	ID string `json:"id"`
	// AtMS is the leader's timestamp. The state's time never decreases, even if
	// timestamps do.
	AtMS int64 `json:"at_ms"`
	// Person is who requested the operation, and Reason is their explanation.
	Person string `json:"person"`
	Reason string `json:"reason,omitempty"`
	// Actor is the holder of the token that requested the operation. It is empty for
	// the cluster's own operations, and requires version 3 of the rules.
	Actor string `json:"actor,omitempty"`
	// ETag, if set, must be the [State.ETag] of the release that a Move or a ClearAlarm names. It
	// requires version 10 of the rules.
	ETag string `json:"etag,omitempty"`

	Found     *Found     `json:"found,omitempty"`
	AddKey    *AddKey    `json:"add_key,omitempty"`
	RevokeKey *RevokeKey `json:"revoke_key,omitempty"`
	Draft     *DraftOp   `json:"draft,omitempty"`
	Verdict   *Verdict   `json:"verdict,omitempty"`
	Move      *Move      `json:"move,omitempty"`
	// TakeOver requires version 3 of the rules.
	TakeOver *TakeOver `json:"take_over,omitempty"`
	// Overtake and Trust require version 2 of the registry's rules. Older builds
	// cannot decode them.
	Overtake *Overtake `json:"overtake,omitempty"`
	Trust    *Trust    `json:"trust,omitempty"`
	// Place, PutOperator, Note and RequireTokens require version 3.
	Place         *Place         `json:"place,omitempty"`
	PutOperator   *PutOperator   `json:"put_operator,omitempty"`
	Note          *Note          `json:"note,omitempty"`
	RequireTokens *RequireTokens `json:"require_tokens,omitempty"`
	// RaiseAlarm and ClearAlarm require version 4.
	RaiseAlarm *RaiseAlarm `json:"raise_alarm,omitempty"`
	ClearAlarm *ClearAlarm `json:"clear_alarm,omitempty"`
	// ReserveGrant and ReleaseGrant require version 5.
	ReserveGrant *ReserveGrant `json:"reserve_grant,omitempty"`
	ReleaseGrant *ReleaseGrant `json:"release_grant,omitempty"`
	// CountPots, AwardPot and AdjustPot also require version 5. AwardPot decides a report's claims,
	// and requires version 6 if there are several.
	CountPots *CountPots            `json:"count_pots,omitempty"`
	AwardPot  *wallet.JackpotReport `json:"award_pot,omitempty"`
	AdjustPot *AdjustPot            `json:"adjust_pot,omitempty"`
	// SwitchDraws, SwitchCaps, Revise and PutLanguage require version 6.
	SwitchCaps  *SwitchCaps  `json:"switch_caps,omitempty"`
	SwitchDraws *SwitchDraws `json:"switch_draws,omitempty"`
	Revise      *Revise      `json:"revise,omitempty"`
	PutLanguage *PutLanguage `json:"put_language,omitempty"`
}

// Found is the operation that initializes (founds) the registry by recording the
// built-in games as live releases. Games that are already in the registry are left
// unchanged.
type Found struct {
	Releases []Release `json:"releases"`
}

// AddKey adds a signing key to a studio. The first key creates the studio.
type AddKey struct {
	Studio    string `json:"studio"`
	PublicKey []byte `json:"public_key"`
}

// RevokeKey permanently revokes a signing key.
type RevokeKey struct {
	Studio string `json:"studio"`
	KeyID  string `json:"key_id"`
}

// DraftOp records a pushed release whose signature was verified. Apply overwrites
// Phase, Pusher, Attempt, Report, History and the other bookkeeping fields.
type DraftOp struct {
	Release Release `json:"release"`
}

// Verdict records the result of a draft's release check.
type Verdict struct {
	Game    string `json:"game"`
	Version string `json:"version"`
	// Attempt identifies the push that was checked. It must match the draft's Attempt,
	// so that the result of an earlier push is not applied to a later push.
	Attempt string `json:"attempt"`
	Passed  bool   `json:"passed"`
	Report  Digest `json:"report"`
	// Unproved means that the release needs review. Wrong means that the module and its PAR
	// sheet were shown to be wrong, so they cannot be pushed again. Both require version 3 of
	// the rules.
	Unproved bool `json:"unproved,omitempty"`
	Wrong    bool `json:"wrong,omitempty"`
}

// Move changes the phase of a release or a revision.
type Move struct {
	Game    string `json:"game"`
	Version string `json:"version"`
	// To is approved, rejected, canary, live, rolled_back or retired.
	To          Phase  `json:"to"`
	ShareX10000 uint32 `json:"share_x10000,omitempty"`
	// IfModule, if set, must match the release's module. The canary watcher uses it to
	// roll back only the module that it observed.
	IfModule Digest `json:"if_module"`
	// Accept is the report whose open points the approver of an unproved release accepts. For an
	// outdated revision, it is the result of [State.NewComparison].
	Accept Digest `json:"accept,omitzero"`
}

// Encode returns the operation as JSON.
func (op *Op) Encode() ([]byte, error) {
	op.Version = max(op.Version, firstRules)
	b, err := json.Marshal(op)
	if err != nil {
		return nil, fmt.Errorf("encode registry operation: %w", err)
	}
	return b, nil
}

// sum returns a digest of the operation. It ignores AtMS and Version, because the
// leader sets them again on each retry. It ignores ETag, because a retry has one if rules 10 have
// become active since the first attempt.
func (op *Op) sum() Digest {
	c := *op
	c.AtMS, c.Version = 0, firstRules
	c.ETag = ""
	// Encoding cannot fail for an operation that was decoded.
	b, _ := c.Encode()
	return sha256.Sum256(b)
}

// DecodeOp decodes an operation. It rejects unknown fields and versions.
func DecodeOp(b []byte) (*Op, error) {
	var op Op
	if err := strict(b, &op, newestRules); err != nil {
		return nil, fmt.Errorf("read registry operation: %w", err)
	}
	return &op, nil
}

// Result is the outcome of an operation.
type Result struct {
	Version int `json:"version"`
	// Seq is the registry's sequence number after the operation.
	Seq uint64 `json:"seq"`
	// Repeated is true if the operation had already been applied.
	Repeated bool     `json:"repeated,omitempty"`
	Refusal  *Refusal `json:"refusal,omitempty"`
	// Award is the first result of AwardPot, and Later has any others. It is a pointer because the
	// type must stay comparable.
	Award *jackpot.Award   `json:"award,omitempty"`
	Later *[]jackpot.Award `json:"later,omitempty"`
}

// Encode returns the result as JSON.
func (r Result) Encode() ([]byte, error) {
	r.Version = docVersion
	b, err := json.Marshal(r)
	if err != nil {
		return nil, fmt.Errorf("encode registry result: %w", err)
	}
	return b, nil
}

// DecodeResult reads a result.
func DecodeResult(b []byte) (Result, error) {
	var r Result
	if err := strict(b, &r, docVersion); err != nil {
		return Result{}, fmt.Errorf("read registry result: %w", err)
	}
	return r, nil
}

// strict decodes one JSON document. It returns an error if the document has unknown
// fields, trailing data, or a version outside the range [1, newest].
func strict(b []byte, into any, newest int) error {
	// Check the version first, so that a newer document fails with a VersionError
	// instead of an unknown key.
	var head struct {
		Version int `json:"version"`
	}
	if err := json.Unmarshal(b, &head); err != nil {
		return err
	}
	if head.Version < 1 || head.Version > newest {
		return &VersionError{Version: head.Version, Newest: newest}
	}
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	if err := d.Decode(into); err != nil {
		return err
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return errors.New("unexpected data after the document")
	}
	return nil
}

// VersionError reports a document version that this build does not support.
type VersionError struct {
	Version int
	// Newest is the highest version that this build supports.
	Newest int
}

func (e *VersionError) Error() string {
	return fmt.Sprintf("version %d is newer than the %d this build reads; upgrade the binary", e.Version, e.Newest)
}

// Code is the stable, machine-readable identifier of a refusal.
type Code string

// Codes of refusals.
const (
	CodeInvalid        Code = "invalid"
	CodeUnknownStudio  Code = "unknown_studio"
	CodeUnknownKey     Code = "unknown_key"
	CodeKeyExists      Code = "key_exists"
	CodeKeyRevoked     Code = "key_revoked"
	CodeUnknownGame    Code = "unknown_game"
	CodeUnknownVersion Code = "unknown_version"
	CodeVersionExists  Code = "version_exists"
	CodeWrongStudio    Code = "wrong_studio"
	CodeRTPChanged     Code = "rtp_changed"
	CodeWrongState     Code = "wrong_state"
	CodeSamePerson     Code = "second_person_required"
	CodeStale          Code = "stale"
	CodeTooMany        Code = "too_many"
	CodeIDReused       Code = "id_reused"
)

// Refusal reports that an operation was rejected and changed nothing.
type Refusal struct {
	Code Code `json:"code"`
	// Text describes the problem and Hint suggests what to do next, each in one
	// sentence.
	Text string `json:"text"`
	Hint string `json:"hint,omitempty"`
}

func (r *Refusal) Error() string { return string(r.Code) + ": " + r.Text }

func refuse(code Code, hint, format string, args ...any) *Refusal {
	return &Refusal{Code: code, Text: fmt.Sprintf(format, args...), Hint: hint}
}
