package wallet

import (
	"maps"
	"slices"
)

// versionHaltReasons is the first version in which a shard keeps the actor and reason of a halt.
const versionHaltReasons = 13

// haltedWithReason replaces a game's halted flag in a snapshot if the halt's actor and reason follow.
const haltedWithReason = 2

// Stop is a halt or a quarantine that keeps a game from starting rounds.
type Stop struct {
	Game string
	// Quarantined is the version whose module is quarantined. It is empty for a halt.
	Quarantined string
	// Meta is that of a halt, if the shard has kept its reason.
	Meta
}

// Stops returns the stops of all games, sorted by game.
func (s *Shard) Stops() (stops []Stop) {
	for _, name := range slices.Sorted(maps.Keys(s.games)) {
		stops = append(stops, s.StopsOf(name)...)
	}
	return stops
}

// StopsOf returns the halt of a game and then its quarantines. A game that the registry has
// switched off has none.
func (s *Shard) StopsOf(name string) (stops []Stop) {
	g := s.games[name]
	if g == nil || !g.release.Enabled {
		return nil
	}
	if g.halted {
		stops = append(stops, Stop{Game: name, Meta: g.haltedBy})
	}
	for _, b := range s.inPlay(&g.release) {
		if !s.usable(b) {
			stops = append(stops, Stop{Game: name, Quarantined: b.Version})
		}
	}
	return stops
}

// HaltOf returns the actor and reason of a game's halt, or the zero value if the shard has none.
func (s *Shard) HaltOf(name string) Meta {
	if g := s.games[name]; g != nil {
		return g.haltedBy
	}
	return Meta{}
}

// haltToKeep returns what the shard keeps of the operation's origin.
func (o *Catalogue) haltToKeep(s *Shard) Meta {
	if o.Enabled || o.Reason == "" || s.version < versionHaltReasons {
		return Meta{}
	}
	return o.Meta
}

func (g *game) encodeHalt(w *writer) {
	if g.haltedBy.Reason == "" {
		w.bool(g.halted)
		return
	}
	w.byte(haltedWithReason)
	g.haltedBy.encode(w)
}

func (g *game) decodeHalt(r *reader) {
	if !r.tagged(haltedWithReason) {
		g.halted = r.bool()
		return
	}
	g.halted = true
	g.haltedBy.decode(r)
	r.set(g.haltedBy.Reason != "")
}
