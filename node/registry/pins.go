package registry

import (
	"maps"

	"github.com/edgereel/edgereel/wallet"
)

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
	g := s.Game(game)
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
func (s *State) IsPinned(game, version string) bool { return s.pins.get(game)[version] > 0 }

// pinsOf returns the games that a profile pins, with their versions. profile may be nil.
func pinsOf(profile *wallet.Operator) map[string]string {
	pins := map[string]string{}
	if profile != nil && profile.Settings != nil && profile.Settings.Catalogue != nil {
		for _, g := range profile.Settings.Catalogue.Games {
			if g.Version != "" {
				pins[g.Game] = g.Version
			}
		}
	}
	return pins
}

// countPins adds change to the count of each pin that others lacks. The caller must own s.pins.
func (s *State) countPins(pins, others map[string]string, change int) {
	for game, version := range pins {
		if others[game] == version {
			continue
		}
		counts := maps.Collect(maps.All(s.pins.get(game)))
		if counts[version] += change; counts[version] == 0 {
			delete(counts, version)
		}
		s.pins.put(game, s.seq, counts)
	}
}

// TakesRounds reports whether a release is live, a canary, or kept in play by a pin.
func (s *State) TakesRounds(r *Release) bool {
	return r.InPlay() || r.Replaced && s.IsPinned(r.Game, r.Version) && s.Game(r.Game).in(Live) != nil
}

// canWithdrawReplaced reports whether retiring a release would end its use by pins. A promotion
// has usually given it the phase Retired already.
func (e *editing) canWithdrawReplaced(r *Release) bool {
	return e.rules >= pinRules && r.Replaced && r.Phase != Canary
}
