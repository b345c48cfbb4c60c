package gamelogic

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"math/big"
	"math/bits"
	"reflect"
	"regexp"

	"github.com/edgereel/edgereel/gamelogic/internal/strictjson"
)

// Manifest declares a game's identity, limits, bet modes and actions. The host checks
// every step against it.
type Manifest struct {
	Version int    `json:"manifest"` // format of this document, 1
	ID      string `json:"id"`       // stable game id, lower case and dashes
	Release string `json:"version"`  // game version, major.minor.patch
	Name    string `json:"name"`
	// Family and Variant must be both set or both empty. The games in a family are the
	// same game with different RTPs, and Variant distinguishes them.
	Family   string `json:"family,omitempty"`
	Variant  string `json:"variant,omitempty"`
	MaxDraws int    `json:"max_draws"` // maximum draws per step
	MaxState int    `json:"max_state"` // maximum bytes of round state
	// Every stake must be a multiple of StakeMultipleMinor, so that payouts need no
	// rounding.
	StakeMultipleMinor int64    `json:"stake_multiple_minor"`
	Modes              []Mode   `json:"modes"`
	Actions            []Action `json:"actions"`
	// UnitStake, if not 0, is the stake that the module receives in every round. The host scales
	// its wins to the real stake, and StakeMultipleMinor is 1.
	UnitStake int64 `json:"unit_stake,omitempty"`
}

// Mode is one bet mode: base game, ante, feature buy.
type Mode struct {
	ID           uint32 `json:"id"`
	Name         string `json:"name"`
	CostX100     int64  `json:"cost_x100"`     // cost of a round in hundredths of the stake
	RTP          string `json:"rtp"`           // declared return per unit of cost, decimal
	HitFrequency string `json:"hit_frequency"` // share of rounds with a win, decimal
	MaxWinX      int64  `json:"max_win_x"`     // maximum win per round, as a multiple of the stake
}

// Action is one thing a player can do in a step. Its id is its bit in the
// module's next-action mask.
type Action struct {
	ID   uint32 `json:"id"`
	Name string `json:"name"`
	// Choices is the number of options that the player can pick from; Step.Choice must
	// be below it. If Choices is 0, the action has no options and Step.Choice must be
	// 0.
	Choices uint32 `json:"choices,omitempty"`
}

// MaxChoices is the upper limit of Action.Choices.
const MaxChoices = 4096

// CheckChoice returns ErrBadInput if choice is out of range for the action.
func (a Action) CheckChoice(choice uint32) error {
	if choice < max(1, a.Choices) {
		return nil
	}
	return fmt.Errorf("%w: choice %d of action %q, which has %d", ErrBadInput, choice, a.Name, a.Choices)
}

// Mode finds a bet mode by name.
func (m *Manifest) Mode(name string) (Mode, bool) {
	for _, x := range m.Modes {
		if x.Name == name {
			return x, true
		}
	}
	return Mode{}, false
}

// Action finds an action by name.
func (m *Manifest) Action(name string) (Action, bool) {
	if a := m.find(name); a != nil {
		return *a, true
	}
	return Action{}, false
}

func (m *Manifest) find(name string) *Action {
	for i := range m.Actions {
		if m.Actions[i].Name == name {
			return &m.Actions[i]
		}
	}
	return nil
}

func (m *Manifest) actionMask() (mask uint32) {
	for _, a := range m.Actions {
		mask |= 1 << a.ID
	}
	return mask
}

// actionNames lists the actions of a mask in the manifest's order.
func (m *Manifest) actionNames(mask uint32) []string {
	if mask == 0 {
		return nil
	}
	names := make([]string, 0, bits.OnesCount32(mask))
	for _, a := range m.Actions {
		if mask&(1<<a.ID) != 0 {
			names = append(names, a.Name)
		}
	}
	return names
}

// CheckStake returns ErrBadStake unless the stake is a positive multiple of
// StakeMultipleMinor.
func (m *Manifest) CheckStake(stakeMinor int64) error {
	if stakeMinor <= 0 {
		return fmt.Errorf("%w: %d is not positive", ErrBadStake, stakeMinor)
	}
	if stakeMinor%m.StakeMultipleMinor != 0 {
		return fmt.Errorf("%w: %d is not a multiple of %d", ErrBadStake, stakeMinor, m.StakeMultipleMinor)
	}
	return nil
}

// CostMinor returns the cost of a round of this mode at the given stake. It returns
// ErrBadStake if the cost overflows or is not a whole number of minor units.
func (m Mode) CostMinor(stakeMinor int64) (int64, error) {
	p, ok := mul(stakeMinor, m.CostX100)
	if !ok || p%100 != 0 {
		return 0, fmt.Errorf("%w: the cost of mode %q at %d is not a whole amount within int64", ErrBadStake, m.Name, stakeMinor)
	}
	return p / 100, nil
}

// MaxWinMinor returns the maximum win of a round of this mode at the given stake. It
// returns ErrBadStake on overflow.
func (m Mode) MaxWinMinor(stakeMinor int64) (int64, error) {
	p, ok := mul(stakeMinor, m.MaxWinX)
	if !ok {
		return 0, fmt.Errorf("%w: the maximum win of mode %q at %d overflows", ErrBadStake, m.Name, stakeMinor)
	}
	return p, nil
}

// mul returns a*b. It returns false if either number is negative or the product
// overflows.
func mul(a, b int64) (int64, bool) {
	if a < 0 || b < 0 {
		return 0, false
	}
	hi, lo := bits.Mul64(uint64(a), uint64(b))
	return int64(lo), hi == 0 && lo <= math.MaxInt64
}

var (
	idPattern      = regexp.MustCompile(`^[a-z][a-z0-9-]{0,62}$`)
	variantPattern = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,62}$`)
	releasePattern = regexp.MustCompile(`^[0-9]{1,6}\.[0-9]{1,6}\.[0-9]{1,6}$`)
	decimalPattern = regexp.MustCompile(`^[01]\.[0-9]{1,18}$`)
)

// ParseManifest parses and validates a manifest. It rejects unknown fields, which the
// host could not enforce, and duplicate fields, which are ambiguous. Its errors wrap
// ErrRefusedModule.
func ParseManifest(b []byte) (*Manifest, error) {
	if err := checkUnambiguous(b); err != nil {
		return nil, err
	}
	return readManifest(b)
}

// checkUnambiguous rejects a manifest that JSON parsers could read differently.
func checkUnambiguous(b []byte) error {
	if err := strictjson.Check(b, reflect.TypeFor[Manifest]()); err != nil {
		return refuse("manifest: %v", err)
	}
	return nil
}

// readManifest parses a manifest. If a JSON key is repeated, the last value wins. It
// is this lenient because a module that has been played must load in every later
// Edgereel release. New modules must also pass checkUnambiguous.
func readManifest(b []byte) (*Manifest, error) {
	dec := json.NewDecoder(bytes.NewReader(b))
	dec.DisallowUnknownFields()
	var m Manifest
	if err := dec.Decode(&m); err != nil {
		return nil, refuse("manifest: %v", strictjson.Kind(err))
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return nil, refuse("manifest: more than one JSON value")
	}
	if m.UnitStake != 0 && m.StakeMultipleMinor == 0 {
		m.StakeMultipleMinor = 1
	}
	if err := m.check(); err != nil {
		return nil, err
	}
	return &m, nil
}

// Descriptions of validation rules, for error messages.
const (
	idRule    = "a lower-case letter, then letters, digits and dashes, at most 63 characters in total"
	shareRule = "a decimal in quotes, above 0 and at most 1, like \"0.9581\""
)

func (m *Manifest) check() error {
	switch {
	case m.Version != 1:
		return refuse("manifest: format %d, but this host supports only format 1", m.Version)
	case !idPattern.MatchString(m.ID):
		return refuse("manifest: id %q: must be %s", m.ID, idRule)
	case !releasePattern.MatchString(m.Release):
		return refuse("manifest: version %q: must be three numbers, like 1.0.0", m.Release)
	case m.Name == "" || len(m.Name) > 100:
		return refuse("manifest: name of %d bytes: must be 1 to 100 bytes", len(m.Name))
	case m.MaxDraws < 0 || m.MaxDraws > MaxDraws:
		return refuse("manifest: max_draws %d: must be 0 to %d", m.MaxDraws, MaxDraws)
	case m.MaxState < 0 || m.MaxState > MaxState:
		return refuse("manifest: max_state %d: must be 0 to %d", m.MaxState, MaxState)
	case m.StakeMultipleMinor < 1 || m.StakeMultipleMinor > 1e9:
		return refuse("manifest: stake_multiple_minor %d: must be 1 to 1000000000", m.StakeMultipleMinor)
	case (m.Family == "") != (m.Variant == ""):
		return refuse("manifest: family %q and variant %q: set both or neither", m.Family, m.Variant)
	case m.Family != "" && !(idPattern.MatchString(m.Family) && variantPattern.MatchString(m.Variant)):
		return refuse("manifest: family %q, variant %q: each must be %s; a variant may begin with a digit", m.Family, m.Variant, idRule)
	case len(m.Modes) == 0 || len(m.Modes) > 32:
		return refuse("manifest: %d modes: must have 1 to 32", len(m.Modes))
	case len(m.Actions) == 0 || len(m.Actions) > 32:
		return refuse("manifest: %d actions: must have 1 to 32", len(m.Actions))
	}
	if err := m.checkUnitStake(); err != nil {
		return err
	}
	if err := m.checkModes(); err != nil {
		return err
	}
	ids, names := map[uint32]bool{}, map[string]bool{}
	for _, a := range m.Actions {
		if a.ID > 31 || ids[a.ID] || names[a.Name] || !idPattern.MatchString(a.Name) {
			return refuse("manifest: action %d %q: the id must be 0 to 31, the name must be %s, and both must be unique", a.ID, a.Name, idRule)
		}
		if a.Choices > MaxChoices {
			return refuse("manifest: action %q: %d choices, at most %d", a.Name, a.Choices, MaxChoices)
		}
		ids[a.ID], names[a.Name] = true, true
	}
	return nil
}

func (m *Manifest) checkModes() error {
	ids, names := map[uint32]bool{}, map[string]bool{}
	for _, x := range m.Modes {
		switch {
		case ids[x.ID] || names[x.Name] || !idPattern.MatchString(x.Name):
			return refuse("manifest: mode %d %q: the name must be %s, and both id and name must be unique", x.ID, x.Name, idRule)
		case x.CostX100 < 1 || x.CostX100 > 1e7:
			return refuse("manifest: mode %q: cost_x100 %d: must be 1 to 10000000 hundredths of the stake", x.Name, x.CostX100)
		case x.MaxWinX < 1 || x.MaxWinX > 1e7:
			return refuse("manifest: mode %q: max_win_x %d: must be 1 to 10000000 stakes", x.Name, x.MaxWinX)
		case !share(x.RTP):
			return refuse("manifest: mode %q: rtp %q: must be %s", x.Name, x.RTP, shareRule)
		case !share(x.HitFrequency):
			return refuse("manifest: mode %q: hit_frequency %q: must be %s", x.Name, x.HitFrequency, shareRule)
		}
		ids[x.ID], names[x.Name] = true, true
	}
	return nil
}

// share reports whether s is a plain decimal above 0 and at most 1.
func share(s string) bool {
	if !decimalPattern.MatchString(s) {
		return false
	}
	r, ok := new(big.Rat).SetString(s)
	return ok && r.Sign() > 0 && r.Cmp(big.NewRat(1, 1)) <= 0
}
