package wallet

import "slices"

// versionPausedGames is the first version in which a catalogue can pause a game.
const versionPausedGames = 13

// HasPausedGames reports whether the operator's catalogue pauses any game. o may be nil.
func (o *Operator) HasPausedGames() bool { return o.settings().Catalogue.hasPauses() }

func (c *OperatorCatalogue) hasPauses() bool {
	return c != nil && slices.ContainsFunc(c.Games, func(g OfferedGame) bool { return g.Paused })
}

func (c *OperatorCatalogue) encodePauses(w *writer) {
	if !c.hasPauses() {
		return
	}
	w.byte(tagPausedGames)
	for _, g := range c.Games {
		w.bool(g.Paused)
	}
}

func (c *OperatorCatalogue) decodePauses(r *reader) {
	if c == nil || !r.tagged(tagPausedGames) {
		return
	}
	for i := range c.Games {
		c.Games[i].Paused = r.bool()
	}
	r.set(c.hasPauses())
}
