package registry

import (
	"encoding/json"
	"slices"
)

// storedGame is a game with the figures that save Apply from reading all releases.
type storedGame struct {
	*Game

	// records has an entry for each release, and bytes is the sum of their sizes.
	records []record
	bytes   int
	// playedAs lists the families and variants of the releases that have been played.
	playedAs [][2]string
}

// record holds the encoded size of a release with its revisions. seq is like that of a [row].
type record struct {
	seq   uint64
	bytes int
}

// measure fills in the figures. It reuses the records of unchanged releases from before, which may be nil.
func (g *storedGame) measure(before *storedGame, seq uint64) *storedGame {
	for i, r := range g.Releases {
		if before != nil && i < len(before.Releases) && before.Releases[i] == r {
			g.records = append(g.records, before.records[i])
		} else {
			encoded, _ := json.Marshal(r) // a release has nothing that could fail
			g.records = append(g.records, record{seq, len(encoded)})
		}
		g.bytes += g.records[i].bytes
		if r.Played && !slices.Contains(g.playedAs, r.reportGame()) {
			g.playedAs = append(g.playedAs, r.reportGame())
		}
	}
	return g
}

// putGame stores a game that the operation may go on to modify.
func (e *editing) putGame(g *Game) {
	stored := &storedGame{Game: g}
	e.games, e.edited = e.games.with(g.ID, e.seq, stored), append(e.edited, stored)
}

// editGame returns a modifiable copy of a game. Use [Game.own] before modifying a release in it.
func (e *editing) editGame(id string) *Game {
	g := *e.Game(id)
	g.Releases = slices.Clone(g.Releases)
	e.putGame(&g)
	return &g
}

// editRelease returns a modifiable copy of a release that exists.
func (e *editing) editRelease(game, version string) *Release {
	g := e.editGame(game)
	return g.own(g.Release(version))
}

// own replaces a release of a modifiable game by a copy, and returns that.
func (g *Game) own(r *Release) *Release {
	c := r.clone()
	g.Releases[slices.Index(g.Releases, r)] = c
	return c
}
