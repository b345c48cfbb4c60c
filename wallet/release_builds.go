package wallet

import (
	"maps"
	"slices"
)

// GameBuilds describes the builds of one game that a shard runs.
type GameBuilds struct {
	Game string
	// RegistrySeq is the registry sequence at which the release was read, or 0 if the
	// registry does not manage the game.
	RegistrySeq uint64
	// Enabled is set by the registry, and Halted by the operator.
	Enabled bool
	Halted  bool
	// Live has a zero digest if the game has no live build.
	Live              Build
	LiveQuarantined   bool
	Canary            *Build
	CanaryQuarantined bool
	CanaryShareX10000 uint32
	MinStakeMinor     int64
	MaxStakeMinor     int64
	StakeLimits       []StakeLimit
	// Tallies holds the round statistics of the live, canary and pinned builds, sorted by
	// digest and mode.
	Tallies []Tally
	// Pinned lists the replaced builds that a catalogue keeps in play.
	Pinned []Build
}

// Builds returns a copy of every game's builds, sorted by game.
func (s *Shard) Builds() []GameBuilds {
	list := make([]GameBuilds, 0, len(s.games))
	for _, name := range slices.Sorted(maps.Keys(s.games)) {
		list = append(list, s.buildsOf(s.games[name]))
	}
	return list
}

// BuildsOf returns a copy of one game's builds, and reports whether the game exists.
func (s *Shard) BuildsOf(name string) (GameBuilds, bool) {
	g := s.games[name]
	if g == nil {
		return GameBuilds{}, false
	}
	return s.buildsOf(g), true
}

// ReleaseOf returns a copy of a game's release, and reports whether the game is halted. It
// returns the zero value for an unknown game.
func (s *Shard) ReleaseOf(name string) (_ Release, halted bool) {
	g := s.games[name]
	if g == nil {
		return Release{}, false
	}
	r := g.release
	r.Live, r.StakeLimits = r.Live.clone(), slices.Clone(r.StakeLimits)
	if r.Canary != nil {
		r.Canary = new(r.Canary.clone())
	}
	r.Replaced = slices.Clone(r.Replaced)
	for i := range r.Replaced {
		r.Replaced[i] = r.Replaced[i].clone()
	}
	return r, g.halted
}

// Quarantined returns the sorted digests of the modules that incidents have disabled.
func (s *Shard) Quarantined() []Hash { return slices.SortedFunc(maps.Keys(s.quarantined), compareHash) }

func (s *Shard) buildsOf(g *game) GameBuilds {
	r := &g.release
	v := GameBuilds{
		Game: r.Game, RegistrySeq: r.RegistrySeq, Enabled: r.Enabled, Halted: g.halted, Live: r.Live.clone(),
		CanaryShareX10000: r.CanaryShareX10000, MinStakeMinor: r.MinStakeMinor, MaxStakeMinor: r.MaxStakeMinor,
		StakeLimits: slices.Clone(r.StakeLimits),
	}
	_, v.LiveQuarantined = s.quarantined[r.Live.Digest]
	v.Tallies = s.talliesOf(&r.Live)
	if r.Canary != nil {
		c := r.Canary.clone()
		v.Canary = &c
		_, v.CanaryQuarantined = s.quarantined[c.Digest]
		v.Tallies = append(v.Tallies, s.talliesOf(&c)...)
	}
	for _, b := range s.heldBack(r) {
		v.Pinned, v.Tallies = append(v.Pinned, b.clone()), append(v.Tallies, s.talliesOf(b)...)
	}
	slices.SortFunc(v.Tallies, func(a, b Tally) int { return tallyKey{a.Digest, a.Mode}.compare(tallyKey{b.Digest, b.Mode}) })
	return v
}

func (b *Build) clone() Build {
	c := *b
	c.Modes = slices.Clone(b.Modes)
	return c
}

// Games returns the shard's games as catalogue entries, sorted by name. Each entry is
// a copy that describes the live build, or the canary if there is no live build.
// Enabled reports whether any wallet can start a round.
func (s *Shard) Games() []Catalogue {
	games := make([]Catalogue, 0, len(s.games))
	for _, name := range slices.Sorted(maps.Keys(s.games)) {
		entry, _ := s.Game(name)
		games = append(games, entry)
	}
	return games
}

// Game is like [Shard.Games] for one game, and reports whether it exists.
func (s *Shard) Game(name string) (Catalogue, bool) {
	g := s.games[name]
	if g == nil {
		return Catalogue{}, false
	}
	entry := *g.catalogue()
	entry.Enabled = s.playable(g)
	entry.Modes, entry.StakeLimits = slices.Clone(entry.Modes), slices.Clone(entry.StakeLimits)
	return entry, true
}

// Pinned returns the sorted digests of the modules that this shard's games and open
// rounds use. No node may delete these modules (PROTOCOL 16).
func (s *Shard) Pinned() []Hash {
	set := map[Hash]struct{}{}
	for digest, p := range s.pins {
		if p.rounds > 0 {
			set[digest] = struct{}{}
		}
	}
	for _, g := range s.games {
		for _, b := range s.inPlay(&g.release) {
			set[b.Digest] = struct{}{}
		}
	}
	return slices.SortedFunc(maps.Keys(set), compareHash)
}
