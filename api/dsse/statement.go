package dsse

import (
	"encoding/json"
	"fmt"
	"strings"
)

const (
	// StatementType identifies an in-toto Statement v1.
	StatementType = "https://in-toto.io/Statement/v1"
	// PredicateType identifies a [Release] predicate. The last path element is its
	// version.
	PredicateType = "https://github.com/edgereel/edgereel/attestation/release/v1"
)

// Statement is an in-toto statement about one module.
type Statement struct {
	Type          string           `json:"_type"`
	Subject       []SubjectDigests `json:"subject"`
	PredicateType string           `json:"predicateType"`
	Predicate     Release          `json:"predicate"`
}

// SubjectDigests identifies the subject of a statement. Name is "game@version".
type SubjectDigests struct {
	Name   string  `json:"name"`
	Digest Digests `json:"digest"`
}

// Digests holds the digests of one file, in hexadecimal.
type Digests struct {
	SHA256 string `json:"sha256"`
}

// Release is the studio's claim that the module is this version of this game and
// matches this PAR sheet.
type Release struct {
	Studio  string `json:"studio"`
	Game    string `json:"game"`
	Version string `json:"version"`
	// Family and Variant are empty for a game that has no variants.
	Family  string `json:"family"`
	Variant string `json:"variant"`
	// ParSheet is filled in by Sign.
	ParSheet Digests `json:"par_sheet"`
	// MeterVersion is the fuel metering version that the studio's tools used to verify
	// the module.
	MeterVersion int `json:"meter_version"`
	// FrontEnd is filled in by Sign, if the release has one.
	FrontEnd Digests `json:"front_end,omitzero"`
}

// Name returns "game@version", the name of the statement's subject.
func (r Release) Name() string { return r.Game + "@" + r.Version }

func (s Subject) frontEnd() Digests {
	if s.FrontEnd == [32]byte{} {
		return Digests{}
	}
	return Digests{SHA256: hexOf(s.FrontEnd)}
}

func newStatement(r Release, s Subject) ([]byte, error) {
	r.ParSheet.SHA256, r.FrontEnd = hexOf(s.ParSheet), s.frontEnd()
	st := &Statement{
		Type: StatementType, PredicateType: PredicateType, Predicate: r,
		Subject: []SubjectDigests{{Name: r.Name(), Digest: Digests{SHA256: hexOf(s.Module)}}},
	}
	if err := st.check(); err != nil {
		return nil, err
	}
	return json.Marshal(st)
}

func parseStatement(payload []byte) (*Statement, error) {
	s := &Statement{}
	if err := strict(payload, s); err != nil {
		return nil, malformed("payload: %w", err)
	}
	if err := s.check(); err != nil {
		return nil, malformed("payload: %w", err)
	}
	return s, nil
}

// check validates a statement. It runs both before signing and after verification.
func (s *Statement) check() error {
	if s.Type != StatementType {
		return fmt.Errorf("_type is %q, want %q", s.Type, StatementType)
	}
	if s.PredicateType != PredicateType {
		return fmt.Errorf("predicateType is %q, want %q", s.PredicateType, PredicateType)
	}
	if len(s.Subject) != 1 {
		return fmt.Errorf("subject has %d elements, want exactly one module", len(s.Subject))
	}
	r := &s.Predicate
	for _, f := range []struct {
		key, value string
		optional   bool
	}{
		{"studio", r.Studio, false},
		{"game", r.Game, false},
		{"version", r.Version, false},
		{"family", r.Family, true},
		{"variant", r.Variant, true},
	} {
		if !isName(f.value) && (!f.optional || f.value != "") {
			return fmt.Errorf("predicate.%s is %q: want 1 to 64 letters, digits or -._+", f.key, f.value)
		}
	}
	switch {
	case r.MeterVersion < 0:
		return fmt.Errorf("predicate.meter_version is %d", r.MeterVersion)
	case !isHex(r.ParSheet.SHA256, 64):
		return fmt.Errorf("predicate.par_sheet.sha256 is not a SHA-256 in lower-case hexadecimal")
	case !isHex(s.Subject[0].Digest.SHA256, 64):
		return fmt.Errorf("subject[0].digest.sha256 is not a SHA-256 in lower-case hexadecimal")
	case s.Subject[0].Name != r.Name():
		return fmt.Errorf("subject[0].name is %q, the predicate is about %q", s.Subject[0].Name, r.Name())
	}
	return nil
}

// isName reports whether text can be used unquoted in file names, commands and
// "game@version".
func isName(text string) bool {
	if text == "" || len(text) > 64 {
		return false
	}
	for _, c := range text {
		letter := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9'
		if !letter && !strings.ContainsRune("-._+", c) {
			return false
		}
	}
	return true
}
