package wallet

import "slices"

// A catalogue can pin a game to one release (PROTOCOL 16). A shard knows every release that may
// be pinned, so moving a pin is a single operation and interrupts no play.

// PinnedVersion returns the only version of a game that the operator's players may start, or ""
// if they follow the releases. o may be nil.
func (o *Operator) PinnedVersion(game string) string {
	if g := o.settings().Catalogue.find(game); g != nil {
		return g.Version
	}
	return ""
}

func (c *OperatorCatalogue) hasPins() bool {
	return c != nil && slices.ContainsFunc(c.Games, func(g OfferedGame) bool { return g.Version != "" })
}

// PinnedModule returns the module that a pin to a version selects, and reports whether it takes
// new rounds.
func (s *Shard) PinnedModule(game, version string) (Hash, bool) {
	if g := s.games[game]; g != nil {
		if b := g.release.pinnable(version); b != nil {
			return b.Digest, !g.halted && g.release.Enabled && s.usable(b)
		}
	}
	return Hash{}, false
}

// pinnable returns the live or replaced build with the given version, or nil.
func (o *Release) pinnable(version string) *Build {
	if o.Live.Version == version {
		return &o.Live
	}
	for i := range o.Replaced {
		if o.Replaced[i].Version == version {
			return &o.Replaced[i]
		}
	}
	return nil
}

// heldBack returns the replaced builds that are in play only because a catalogue pins them.
func (s *Shard) heldBack(r *Release) (list []*Build) {
	for i := range r.Replaced {
		if b := &r.Replaced[i]; s.pinnedBy[gameVersion{r.Game, b.Version}] > 0 && !r.runs(b.Digest) {
			list = append(list, b)
		}
	}
	return list
}

// inPlay returns the builds of a release on which some wallet may start a round.
func (s *Shard) inPlay(r *Release) []*Build { return append(r.builds(), s.heldBack(r)...) }

type gameVersion struct{ game, version string }

// setOperator stores a profile and counts its pins.
func (s *Shard) setOperator(profile *Operator) {
	s.countPins(s.operators[profile.Operator], -1)
	s.countPins(profile, 1)
	s.operators[profile.Operator] = profile
}

func (s *Shard) countPins(profile *Operator, change int) {
	catalogue := profile.settings().Catalogue
	if catalogue == nil {
		return
	}
	for _, g := range catalogue.Games {
		if g.Version == "" {
			continue
		}
		key := gameVersion{g.Game, g.Version}
		if s.pinnedBy[key] += change; s.pinnedBy[key] == 0 {
			delete(s.pinnedBy, key)
		}
	}
}
