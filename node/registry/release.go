package registry

import (
	"encoding/hex"
	"fmt"
	"math/big"
	"slices"
	"strings"
)

// Digest is a SHA-256 digest. Its text form is lower-case hexadecimal.
type Digest [32]byte

// String returns 64 hexadecimal digits.
func (d Digest) String() string { return hex.EncodeToString(d[:]) }

// IsZero reports whether the digest is unset.
func (d Digest) IsZero() bool { return d == Digest{} }

// MarshalText returns 64 hexadecimal digits, or empty text for the zero digest.
func (d Digest) MarshalText() ([]byte, error) {
	if d.IsZero() {
		return nil, nil
	}
	return []byte(d.String()), nil
}

// UnmarshalText parses the output of MarshalText.
func (d *Digest) UnmarshalText(text []byte) error {
	if len(text) == 0 {
		*d = Digest{}
		return nil
	}
	var read Digest
	if n, err := hex.Decode(read[:], text[:min(len(text), 2*len(read))]); err != nil || n != len(read) || len(text) != 2*len(read) || read.String() != string(text) {
		return fmt.Errorf("%q is not a digest of 64 lower-case hexadecimal digits", text)
	}
	*d = read
	return nil
}

// Phase is a stage in the life cycle of a release.
type Phase string

// The phases of a release.
const (
	Draft      Phase = "draft"       // pushed; the check is running
	Checked    Phase = "checked"     // the check passed
	Rejected   Phase = "rejected"    // the check failed
	Approved   Phase = "approved"    // approved by someone other than the pusher
	Canary     Phase = "canary"      // a share of the wallets plays it
	Live       Phase = "live"        // the default version for all wallets
	RolledBack Phase = "rolled_back" // rolled back from canary or live
	Retired    Phase = "retired"     // replaced or withdrawn

	// NeedsReview means that the check could not prove everything, or that the pay table is wrong.
	NeedsReview Phase = "needs_review"
)

// Mode describes a bet mode as declared in the module's manifest.
type Mode struct {
	ID       uint32 `json:"id"`
	Name     string `json:"name"`
	CostX100 int64  `json:"cost_x100"` // hundredths of the stake
	// RTP is the theoretical return per unit of cost and HitFrequency the share
	// of rounds with a win, both as decimals or fractions.
	RTP          string `json:"rtp"`
	HitFrequency string `json:"hit_frequency,omitempty"`
	MaxWinX      int64  `json:"max_win_x"` // as a multiple of the stake
}

// Step is one entry in a release's history.
type Step struct {
	Phase       Phase  `json:"phase"`
	Person      string `json:"person"`
	Reason      string `json:"reason,omitempty"`
	AtMS        int64  `json:"at_ms"`
	ShareX10000 uint32 `json:"share_x10000,omitempty"`
	// Actor is the holder of the token that requested the step, if it was recorded.
	Actor string `json:"actor,omitempty"`
	// Accepted is the report, or the new comparison, whose open points an approval accepted.
	Accepted Digest `json:"accepted,omitzero"`
}

// Release is one version of one game. It also describes a revision, which has the module and the
// report of its release, and its own signed files, phase and history.
type Release struct {
	Game    string `json:"game"`
	Version string `json:"version"`
	// Family and Variant identify the game in reports, among games that share a
	// mathematical model. An empty Family defaults to the game ID.
	Family  string `json:"family,omitempty"`
	Variant string `json:"variant,omitempty"`
	Studio  string `json:"studio"`
	// KeyID identifies the signing key. It is empty for built-in games.
	KeyID string `json:"key_id,omitempty"`
	// Pusher is the person who pushed the release. The approver must be someone else.
	Pusher string `json:"pusher"`
	// Attempt is the ID of the operation that created the draft. A verdict must carry
	// this ID, so that the result of an earlier push cannot be applied to a later one.
	Attempt string `json:"attempt"`
	Phase   Phase  `json:"phase"`
	// ShareX10000 is the share of wallets that play the canary, in ten-thousandths.
	ShareX10000 uint32 `json:"share_x10000,omitempty"`

	// Kind is what the module blob holds: "wasm" or "table".
	Kind        string `json:"kind"`
	Module      Digest `json:"module"`
	ModuleBytes int64  `json:"module_bytes"`
	Envelope    Digest `json:"envelope"`
	ParSheet    Digest `json:"par_sheet"`
	Report      Digest `json:"report"`
	// FrontEnd is the zip of the static front end, or zero if there is none.
	FrontEnd Digest `json:"front_end,omitzero"`

	// Profile is the module's execution profile. MeterVersion and FuelPerStep fix how
	// a step's computation is measured and limited, so that the same steps hit the
	// limit on every node. Both are 0 for a game defined by an outcome table.
	Profile      string `json:"profile,omitempty"`
	MeterVersion uint16 `json:"meter_version,omitempty"`
	FuelPerStep  uint64 `json:"fuel_per_step,omitempty"`
	// StakeMultipleMinor is the minimum stake. All stakes must be multiples of it.
	StakeMultipleMinor int64  `json:"stake_multiple_minor"`
	Modes              []Mode `json:"modes"`

	// Check is nil if the call that pushed the release ran its check.
	Check *Check `json:"check,omitempty"`
	// Unproved and Wrong are those of the release's [Verdict].
	Unproved bool          `json:"unproved,omitempty"`
	Wrong    bool          `json:"wrong,omitempty"`
	Earlier  []EarlierPush `json:"earlier,omitempty"`

	// Played is set permanently once the release has been a canary or live.
	Played bool `json:"played,omitempty"`
	// LiveSeq is the registry sequence number at which this release last became live.
	LiveSeq uint64 `json:"live_seq,omitempty"`
	// Replaced is true if a rollback can make this release live again. It is set when
	// another version goes live in place of this release. It is cleared when this
	// release goes live again, or is explicitly retired or rolled back.
	Replaced bool   `json:"replaced,omitempty"`
	History  []Step `json:"history"`
	// Alarms has an entry for each mode that has ever had an RTP alarm.
	Alarms []Alarm `json:"alarms,omitempty"`

	// Revisions and Switches are in the order of their creation. They require rules 6.
	Revisions []*Release `json:"revisions,omitempty"`
	Switches  []Switch   `json:"switches,omitempty"`
	// Open holds the open points of an unproved revision.
	Open []string `json:"open,omitempty"`
	// Against is the version that a revision was last compared with. It requires rules 7.
	Against string `json:"against,omitempty"`
	// PayTable is set if a revision's pay table was compared with its module. It requires rules 10.
	PayTable *PayTableFindings `json:"pay_table,omitempty"`
}

// ServesFrontEnd reports whether the release has a front end that browsers may load. It stays
// available after a rollback, for the release's open rounds.
func (r *Release) ServesFrontEnd() bool {
	return !r.FrontEnd.IsZero() && (r.Played || r.Phase == Approved)
}

// clone returns a copy that Apply may modify. Only History and Revisions are copied. Check and the
// other lists are shared, so a change replaces them.
func (r *Release) clone() *Release {
	c := *r
	c.History, c.Revisions = slices.Clone(r.History), slices.Clone(r.Revisions)
	for i, revision := range c.Revisions {
		c.Revisions[i] = revision.clone()
	}
	return &c
}

// reportGame returns the family and variant that identify the game in reports.
func (r *Release) reportGame() [2]string {
	if r.Family == "" {
		return [2]string{r.Game, r.Variant}
	}
	return [2]string{r.Family, r.Variant}
}

// parseRTP parses a decimal or fraction between 0 and 1000, of at most 64 characters.
func parseRTP(text string) (*big.Rat, bool) {
	if text == "" || len(text) > 64 {
		return nil, false
	}
	for _, c := range text {
		// Reject exponents, which let a short string expand to a huge number.
		if (c < '0' || c > '9') && c != '.' && c != '/' {
			return nil, false
		}
	}
	r, ok := new(big.Rat).SetString(text)
	if !ok || r.Cmp(big.NewRat(1000, 1)) > 0 {
		return nil, false
	}
	return r, true
}

// changedReturn compares the bet modes of an older release (a) and a newer release
// (b). It returns the first mode whose theoretical return (RTP) has changed, with the
// old and new values.
//
// Modes are matched by name. Setting renamed also matches modes whose name has
// changed, and ignores RTP differences caused by rounding.
func changedReturn(a, b *Release, renamed bool) (mode, was, is string, changed bool) {
	for _, x := range a.Modes {
		for _, y := range b.Modes {
			if x.Name != y.Name && (!renamed || a.has(y) || !b.replaces(x, y)) {
				continue
			}
			if !equalRTP(x.RTP, y.RTP, renamed) {
				return x.Name, x.RTP, y.RTP, true
			}
		}
	}
	return "", "", "", false
}

// equalRTP reports whether two RTP strings represent the same number. Setting rounded
// allows them to differ by a rounding error (see lastDigit).
func equalRTP(a, b string, rounded bool) bool {
	if a == b { // both were validated with their releases
		return true
	}
	x, okX := parseRTP(a)
	y, okY := parseRTP(b)
	if !okX || !okY || x.Cmp(y) == 0 {
		return okX && okY
	}
	d := new(big.Rat).Sub(x, y)
	d.Abs(d)
	return rounded && (d.Cmp(lastDigit(a)) <= 0 || d.Cmp(lastDigit(b)) <= 0)
}

// lastDigit returns the rounding error that the release check allows for an RTP
// string. A fraction is exact, so its error is 0. For a number with n decimal places,
// the error is 0.5 * 10^-n, clamped to [1e-9, 5e-5].
func lastDigit(text string) *big.Rat {
	_, digits, _ := strings.Cut(text, ".")
	switch n := len(digits); {
	case strings.Contains(text, "/"):
		return new(big.Rat)
	case n <= 4:
		return big.NewRat(5, 100_000)
	case n >= 9:
		return big.NewRat(1, 1_000_000_000)
	default:
		return new(big.Rat).SetFrac(big.NewInt(5), new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n+1)), nil))
	}
}

// replaces reports whether a bet mode of this release (y) is the successor of a mode
// of an older release (x). Normally, their IDs and their costs must both match. If
// this release has dropped the old mode, one of the two matches is enough.
func (r *Release) replaces(x, y Mode) bool {
	sameID, sameCost := x.ID == y.ID, x.CostX100 == y.CostX100
	return sameID && sameCost || !r.has(x) && (sameID || sameCost)
}

// has reports whether the release has a bet mode with the given mode's name and cost.
func (r *Release) has(mode Mode) bool {
	return slices.ContainsFunc(r.Modes, func(m Mode) bool { return m.Name == mode.Name && m.CostX100 == mode.CostX100 })
}

// Key is one of a studio's Ed25519 keys. Its id is the first 16 hexadecimal
// digits of the SHA-256 of the public key.
type Key struct {
	ID        string `json:"id"`
	PublicKey []byte `json:"public_key"`
	Revoked   bool   `json:"revoked,omitempty"`
	AddedMS   int64  `json:"added_ms"`
	RevokedMS int64  `json:"revoked_ms,omitempty"`
	AddedBy   string `json:"added_by"`
	RevokedBy string `json:"revoked_by,omitempty"`
	// Reason is the reason given when the key was added or, later, revoked.
	Reason string `json:"reason,omitempty"`
}

// Studio is a game developer and its signing keys.
type Studio struct {
	Name string `json:"name"`
	Keys []Key  `json:"keys"`
}

// Key finds a key by its id.
func (s *Studio) Key(id string) (Key, bool) {
	i := slices.IndexFunc(s.Keys, func(k Key) bool { return k.ID == id })
	if i < 0 {
		return Key{}, false
	}
	return s.Keys[i], true
}

// Game holds all releases of one game ID. The ID belongs to Studio permanently.
type Game struct {
	ID     string `json:"id"`
	Studio string `json:"studio"`
	// ChangedSeq is the registry sequence number of the last change to the game's
	// [Desired] state.
	ChangedSeq uint64 `json:"changed_seq"`
	// Releases are in the order in which their versions were first pushed.
	Releases []*Release `json:"releases"`
}

// Release returns the given version, or nil if it does not exist.
func (g *Game) Release(version string) *Release {
	i := slices.IndexFunc(g.Releases, func(r *Release) bool { return r.Version == version })
	if i < 0 {
		return nil
	}
	return g.Releases[i]
}

// in returns the release that is in the given phase, or nil. The phase must be Live or
// Canary, because several releases can share the other phases.
func (g *Game) in(p Phase) *Release {
	i := slices.IndexFunc(g.Releases, func(r *Release) bool { return r.Phase == p })
	if i < 0 {
		return nil
	}
	return g.Releases[i]
}

// before returns the rollback target: the most recently live release that is marked
// Replaced. It returns nil if there is none.
func (g *Game) before() *Release {
	var last *Release
	for _, x := range g.Releases {
		if x.Replaced && (last == nil || x.LiveSeq > last.LiveSeq) {
			last = x
		}
	}
	return last
}
