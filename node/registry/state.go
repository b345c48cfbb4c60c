package registry

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/wallet"
)

// rememberedOps is the number of recent operation IDs kept to deduplicate retries.
const rememberedOps = 1024

// State is the registry at one sequence number. It is immutable, so callers may retain
// it.
type State struct {
	// rules is the highest rules version of any applied operation.
	rules   int
	seq     uint64
	atMS    int64
	studios table[*Studio]
	games   table[*storedGame]
	trust   *Trust
	log     auditLog
	byToken bool
	// keepsFirstDraws is true while an upgraded cluster keeps draw algorithm 1.
	keepsFirstDraws bool
	// keepsFirstCaps is true while it keeps cap rule 1, and keepsSecondCaps while it keeps rule 2 under rules 7.
	keepsFirstCaps, keepsSecondCaps bool
	// operators is shared between states, so a change replaces the map.
	operators map[string]*wallet.Operator
	// operatorBytes holds the size of each encoded profile, and pins the number of catalogues that
	// pin each version of a game.
	operatorBytes table[int]
	pins          table[map[string]int]
	placement     *placement.Placement
	// reservations holds each operator's unsigned grants. It is shared like operators.
	reservations map[string][]reservation
	pots         Pots
	languages    languageFiles
	// languageEdits has a row for each operator whose languages have changed.
	languageEdits table[struct{}]
	// restoredSeq is that of the snapshot, which does not say what changed before it.
	restoredSeq uint64
	// recent are the last applied operations, oldest first.
	recent []applied
	known  map[string]applied
}

type applied struct {
	ID  string `json:"id"`
	Seq uint64 `json:"seq"`
	// Sum is a digest of the operation. It distinguishes a retry from a different
	// operation with the same ID.
	Sum Digest `json:"sum"`
}

// NewState returns an empty registry.
func NewState() *State {
	return &State{rules: firstRules, known: map[string]applied{}}
}

// Seq returns the sequence number, which increases with each applied operation other than
// CountPots and AwardPot.
func (s *State) Seq() uint64 { return s.seq }

// AtMS is the time of the last applied operation.
func (s *State) AtMS() int64 { return s.atMS }

// Studio returns a studio, or nil if it does not exist. Callers must not modify it.
func (s *State) Studio(name string) *Studio { return s.studios.get(name) }

// Studios lists the studios by name.
func (s *State) Studios() (all []*Studio) {
	for _, st := range s.studios {
		all = append(all, st.value)
	}
	return all
}

// Game returns a game, or nil if it does not exist. Callers must not modify it.
func (s *State) Game(id string) *Game {
	if g := s.games.get(id); g != nil {
		return g.Game
	}
	return nil
}

// Games lists the games by id.
func (s *State) Games() (all []*Game) {
	for _, g := range s.games {
		all = append(all, g.value.Game)
	}
	return all
}

// Release returns a release, or nil if it does not exist. Callers must not modify it.
func (s *State) Release(game, version string) *Release {
	if g := s.Game(game); g != nil {
		return g.Release(version)
	}
	return nil
}

// Releases returns the releases of a game, or of all games if game is "". They are
// sorted by game and then in push order.
func (s *State) Releases(game string) []*Release {
	if g := s.Game(game); g != nil {
		return slices.Clone(g.Releases)
	}
	var all []*Release
	if game == "" {
		all = slices.Grow(all, s.countReleases())
		for _, g := range s.games {
			all = append(all, g.value.Releases...)
		}
	}
	return all
}

func (s *State) countReleases() (n int) {
	for _, g := range s.games {
		n += len(g.value.Releases)
	}
	return n
}

// KeyOf returns the signing key with the given ID and the studio that owns it. It also
// finds revoked keys.
func (s *State) KeyOf(id string) (studio string, key Key, ok bool) {
	for _, st := range s.Studios() {
		if k, ok := st.Key(id); ok {
			return st.Name, k, true
		}
	}
	return "", Key{}, false
}

// Build holds the fields of a release that a shard's catalogue needs.
type Build struct {
	Version      string
	Digest       Digest
	MeterVersion uint16
	FuelPerStep  uint64
	// StakeMultipleMinor is the minimum stake. All stakes must be multiples of it.
	StakeMultipleMinor int64
	Modes              []Mode
}

// Desired describes the versions of a game that every shard should run.
type Desired struct {
	Game string
	// Seq is the registry sequence number of the last change. A shard stores it and
	// rejects updates with a lower one.
	Seq     uint64
	Enabled bool
	// Live is nil if only a canary is running or the game has never been live.
	Live *Build
	// Canary is nil if the game has no canary.
	Canary            *Build
	CanaryShareX10000 uint32
}

// Desired returns the desired state of a game. It returns false if the game has never
// had a canary or a live version.
func (s *State) Desired(game string) (Desired, bool) {
	g := s.Game(game)
	if g == nil || g.ChangedSeq == 0 {
		return Desired{}, false
	}
	d := Desired{Game: game, Seq: g.ChangedSeq}
	live, canary := g.in(Live), g.in(Canary)
	if canary != nil {
		d.Canary, d.CanaryShareX10000, d.Enabled = build(canary), canary.ShareX10000, true
	}
	switch last := g.lastLive(); {
	case live != nil:
		d.Live, d.Enabled = build(live), true
	case canary == nil && last != nil:
		// The game is disabled. Keep its last live version for display.
		d.Live = build(last)
	}
	return d, true
}

// lastLive returns the most recently live release, regardless of its current phase.
func (g *Game) lastLive() *Release {
	var last *Release
	for _, r := range g.Releases {
		if r.LiveSeq > 0 && (last == nil || r.LiveSeq > last.LiveSeq) {
			last = r
		}
	}
	return last
}

// AllDesired returns the desired state of every game that has one, sorted by game.
func (s *State) AllDesired() []Desired {
	var all []Desired
	for _, g := range s.Games() {
		if d, ok := s.Desired(g.ID); ok {
			all = append(all, d)
		}
	}
	return all
}

func build(r *Release) *Build {
	return &Build{
		Version: r.Version, Digest: r.Module,
		MeterVersion: r.MeterVersion, FuelPerStep: r.FuelPerStep, StakeMultipleMinor: r.StakeMultipleMinor, Modes: r.Modes,
	}
}

// Hold lists the release files that every voter must keep.
type Hold struct {
	// Modules are approved or have been played. A voter loads those of [State.WithoutRetired].
	Modules []Digest
	// Blobs are kept on disk: the modules and documents of every release and revision that
	// passed its check or needs review.
	Blobs []Digest
}

// Hold returns the files that every voter must keep. Both lists are sorted.
func (s *State) Hold() Hold {
	var h Hold
	for _, r := range s.ReleasesAndRevisions() {
		if r.Phase == Draft || r.Phase == Rejected {
			continue
		}
		if r.Revises() == "" && (r.Phase == Approved || r.Played) {
			h.Modules = append(h.Modules, r.Module)
		}
		for _, d := range []Digest{r.Module, r.Envelope, r.ParSheet, r.Report, r.FrontEnd} {
			if !d.IsZero() {
				h.Blobs = append(h.Blobs, d)
			}
		}
	}
	h.Modules, h.Blobs = ordered(h.Modules), ordered(h.Blobs)
	return h
}

func ordered(list []Digest) []Digest {
	slices.SortFunc(list, func(a, b Digest) int { return slices.Compare(a[:], b[:]) })
	return slices.Compact(list)
}

// newestDoc is the newest version of the snapshot format. Version 2 added Rules,
// version 3 added Log, ByToken and Operators, and version 4 added alarms.
const newestDoc = 4

// document is the snapshot format. It uses ordered lists so that encoding is
// deterministic.
type document struct {
	Version int `json:"version"`
	// Rules is the version of the rules that Apply follows. Version 1 is omitted, so
	// that older builds can read the snapshot.
	Rules   int       `json:"rules,omitempty"`
	Seq     uint64    `json:"seq"`
	AtMS    int64     `json:"at_ms"`
	Studios []*Studio `json:"studios"`
	Games   []*Game   `json:"games"`
	Recent  []applied `json:"recent"`
	Trust   *Trust    `json:"trust,omitempty"`
	Log     []Event   `json:"log,omitempty"`
	ByToken bool      `json:"by_token,omitempty"`
	// Operators holds the encoded profiles, sorted by name.
	Operators [][]byte             `json:"operators,omitempty"`
	Placement *placement.Placement `json:"placement,omitempty"`
	// Reservations is encoded in the order of its keys.
	Reservations map[string][]reservation `json:"reservations,omitempty"`
	Pots         Pots                     `json:"pots,omitzero"`
	// KeepsFirstDraws and KeepsFirstCaps require rules 6.
	KeepsFirstDraws bool `json:"keeps_first_draws,omitempty"`
	KeepsFirstCaps  bool `json:"keeps_first_caps,omitempty"`
	// Languages requires rules 6.
	Languages languageFiles `json:"languages,omitzero"`
	// KeepsSecondCaps requires rules 7.
	KeepsSecondCaps bool `json:"keeps_second_caps,omitempty"`
	// PackedLog holds the events before Log. It requires rules 8.
	PackedLog []packedEvents `json:"packed_log,omitempty"`
}

// Snapshot encodes the state. Equal states produce identical bytes, unless different builds have
// compressed their audit logs.
func (s *State) Snapshot() ([]byte, error) {
	doc := document{Version: docVersion, Seq: s.seq, AtMS: s.atMS, Studios: s.Studios(), Games: s.Games(), Recent: s.recent, Trust: s.trust, Placement: s.placement}
	if s.rules > firstRules {
		doc.Version, doc.Rules = min(s.rules, newestDoc), s.rules
	}
	doc.PackedLog, doc.Log = s.storedLog()
	doc.ByToken, doc.Operators = s.byToken, s.encodeOperators()
	doc.Reservations, doc.Pots, doc.KeepsFirstDraws, doc.KeepsFirstCaps = s.reservations, s.pots, s.keepsFirstDraws, s.keepsFirstCaps
	doc.Languages, doc.KeepsSecondCaps = s.languages, s.keepsSecondCaps
	b, err := json.Marshal(doc)
	if err != nil {
		return nil, fmt.Errorf("encode registry: %w", err)
	}
	return b, nil
}

// forLearner encodes the registry for a non-voter that supports the given rules. It omits the trust
// record, the audit log, the reservations and the pots. An edge may be upgraded after the voters
// have activated, and rules 9 add no field, so it is told only of the rules that it knows.
func (s *State) forLearner(rules uint32) ([]byte, error) {
	c := *s
	c.trust, c.log, c.reservations, c.pots = nil, auditLog{}, nil, Pots{}
	c.rules = min(c.rules, max(int(rules), MinRules))
	return c.Snapshot()
}

// Restore reads a snapshot.
func Restore(b []byte) (*State, error) {
	var doc document
	if err := strict(b, &doc, newestDoc); err != nil {
		return nil, fmt.Errorf("read registry: %w", err)
	}
	if doc.Rules > newestRules {
		return nil, fmt.Errorf("read registry: %w", &VersionError{Version: doc.Rules, Newest: newestRules})
	}
	s := NewState()
	s.rules, s.seq, s.atMS, s.recent = max(doc.Rules, firstRules), doc.Seq, doc.AtMS, doc.Recent
	s.restoredSeq = doc.Seq
	s.trust, s.byToken = doc.Trust, doc.ByToken
	s.placement, s.reservations, s.pots, s.keepsFirstDraws, s.keepsFirstCaps = doc.Placement, doc.Reservations, doc.Pots, doc.KeepsFirstDraws, doc.KeepsFirstCaps
	s.languages, s.keepsSecondCaps = doc.Languages, doc.KeepsSecondCaps
	if err := cmp.Or(s.restoreLog(doc.PackedLog, doc.Log), s.restoreOperators(doc.Operators), s.languages.check()); err != nil {
		return nil, fmt.Errorf("read registry: %w", err)
	}
	s.noteLanguages(slices.Collect(maps.Keys(s.languages.ByOperator))...)
	for _, st := range doc.Studios {
		if st == nil || s.Studio(st.Name) != nil {
			return nil, errors.New("read registry: a studio is missing or listed twice")
		}
		s.studios.put(st.Name, s.seq, st)
	}
	for _, g := range doc.Games {
		if g == nil || s.Game(g.ID) != nil || slices.ContainsFunc(g.Releases, isIncomplete) {
			return nil, errors.New("read registry: a game or a release is missing or listed twice")
		}
		s.games.put(g.ID, s.seq, (&storedGame{Game: g}).measure(nil, s.seq))
	}
	for _, a := range doc.Recent {
		s.known[a.ID] = a
	}
	return s, nil
}

func isIncomplete(r *Release) bool { return r == nil || slices.ContainsFunc(r.Revisions, isIncomplete) }
