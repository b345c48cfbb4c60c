package registry

// Pinnable returns the build of a release to which a catalogue may pin its game, or nil. The
// release must have gone live, and must not have been rolled back or retired by a person since.
func (s *State) Pinnable(game, version string) *Build {
	if r := s.Release(game, version); r != nil && (r.Phase == Live || r.Replaced) {
		return build(r)
	}
	return nil
}

// Replaced returns the builds besides the live one that a pin can select. A game without a live
// release has none.
func (s *State) Replaced(game string) (builds []*Build) {
	g := s.games[game]
	if g == nil || g.in(Live) == nil {
		return nil
	}
	for _, r := range g.Releases {
		if r.Replaced {
			builds = append(builds, build(r))
		}
	}
	return builds
}

// IsPinned reports whether any catalogue pins a game to the version.
func (s *State) IsPinned(game, version string) bool {
	for _, profile := range s.operators {
		if profile.PinnedVersion(game) == version {
			return true
		}
	}
	return false
}

// TakesRounds reports whether a release is live, a canary, or kept in play by a pin.
func (s *State) TakesRounds(r *Release) bool {
	return r.InPlay() || r.Replaced && s.games[r.Game].in(Live) != nil && s.IsPinned(r.Game, r.Version)
}

// canWithdrawReplaced reports whether retiring a release would end its use by pins. A promotion
// has usually given it the phase Retired already.
func (e *editing) canWithdrawReplaced(r *Release) bool {
	return e.rules >= pinRules && r.Replaced && r.Phase != Canary
}
