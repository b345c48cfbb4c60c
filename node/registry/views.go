package registry

import "slices"

// A view is a State with only some of the games or releases. It lets a reader limit its work to
// those. No operation may be applied to it.

func (s *State) view(releases func(*Game) []*Release) *State {
	v := *s
	v.games = slices.Clone(s.games)
	for i := range v.games {
		g := *v.games[i].value.Game
		g.Releases = releases(&g)
		v.games[i].value = &storedGame{Game: &g}
	}
	return &v
}

// EditedAfter returns a view of the games whose releases or pins have changed after a sequence
// number. It may have further games.
func (s *State) EditedAfter(seq uint64) *State {
	v := *s
	v.games = nil
	pins := s.pins // they are sorted like the games
	for _, g := range s.games {
		for len(pins) > 0 && (pins[0].seq <= seq || pins[0].name < g.name) {
			pins = pins[1:]
		}
		if g.seq > seq || len(pins) > 0 && pins[0].name == g.name {
			v.games = append(v.games, g)
		}
	}
	return &v
}

// WithoutRetired returns a view without the releases that are retired or rolled back, unless
// they are pinned or the next rollback would restore them.
func (s *State) WithoutRetired() *State {
	return s.view(func(g *Game) []*Release {
		live, previous := g.in(Live) != nil, g.before()
		return slices.DeleteFunc(slices.Clone(g.Releases), func(r *Release) bool {
			ended := r.Phase == Retired || r.Phase == RolledBack
			return ended && (!live || r != previous && !s.TakesRounds(r))
		})
	})
}

// TakingRounds returns the releases for which [State.TakesRounds] is true, sorted by game.
func (s *State) TakingRounds() (all []*Release) {
	for _, g := range s.games {
		pins := s.pins.get(g.name)
		for _, r := range g.value.Releases {
			if r.InPlay() || pins[r.Version] > 0 && s.TakesRounds(r) {
				all = append(all, r)
			}
		}
	}
	return all
}

// ReleasesOfModule returns the releases that have a module, sorted by game.
func (s *State) ReleasesOfModule(module Digest) (all []*Release) {
	for _, g := range s.games {
		for _, r := range g.value.Releases {
			if r.Module == module {
				all = append(all, r)
			}
		}
	}
	return all
}

// sweepGames is the number of games in one step of a [Sweep].
const sweepGames = 100

// Sweep lets a reconciler look at changed games at once, and at all others in turn. The zero
// value takes every game for changed.
type Sweep struct {
	seq  uint64
	next int
}

// Edited returns a view of the games that have changed since the last call.
func (w *Sweep) Edited(s *State) *State {
	v := s.EditedAfter(w.seq)
	w.seq = s.seq
	return v
}

// AtStart reports whether the next call of Next starts with the first game.
func (w *Sweep) AtStart(s *State) bool { return w.next == 0 || w.next >= len(s.games) }

// Next returns a view of the next hundred games. After the last game it starts again.
func (w *Sweep) Next(s *State) *State {
	if w.AtStart(s) {
		w.next = 0
	}
	v := *s
	v.games = s.games[w.next:min(w.next+sweepGames, len(s.games))]
	w.next += sweepGames
	return &v
}
