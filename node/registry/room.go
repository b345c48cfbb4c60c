package registry

import "slices"

// Since roomRules, every studio and every operator has room of its own, and no limit is shared.
// Only an administrator can add either.
const (
	// maxStudioGames and maxStudioBytes limit a studio's games, and the records of their releases.
	maxStudioGames = 5_000
	maxStudioBytes = 128 << 20
	// maxReleases limits the releases of one game.
	maxReleases = 1_000
	// maxReleaseBytes keeps a release with its revisions within one message.
	maxReleaseBytes = 1 << 20
)

// room is what a studio holds, in the units of its limits.
type room struct{ games, bytes int }

func (s *State) roomOf(studio string) (used room) {
	for _, g := range s.games {
		if g.value.Studio == studio {
			used.games, used.bytes = used.games+1, used.bytes+g.value.bytes
		}
	}
	return used
}

// checkRoomForGame refuses a studio's next game if it has no room.
func (e *editing) checkRoomForGame(studio string) *Refusal {
	switch {
	case e.rules < roomRules && len(e.games) >= maxGames:
		return refuse(CodeTooMany, upgradeHint, "the registry holds %d games", maxGames)
	case e.rules >= roomRules && e.roomOf(studio).games >= maxStudioGames:
		return refuse(CodeTooMany, newStudioHint, "studio %s has %d games", studio, maxStudioGames)
	}
	return nil
}

const (
	upgradeHint   = "Upgrade every node and run edgereel cluster activate, which lifts this limit."
	newStudioHint = "Ask an administrator to add another studio for further games."
)

// checkRoom refuses a push or a revision of a version if the game's studio has no room. A live game
// can always get a fix: its live release can be revised, and one version at a time can wait for approval.
func (e *editing) checkRoom(g *Game, version string) *Refusal {
	if e.rules < roomRules {
		return e.checkSize()
	}
	i := slices.IndexFunc(g.Releases, func(r *Release) bool { return r.Version == version })
	if i >= 0 && e.games.get(g.ID).records[i].bytes > maxReleaseBytes {
		return refuse(CodeTooMany, "Push another version.", "the record of %s %s exceeds %d bytes", g.ID, version, maxReleaseBytes)
	}
	used := e.roomOf(g.Studio).bytes
	if used < maxStudioBytes {
		return nil
	}
	hint := newStudioHint
	if g.in(Live) != nil {
		newest := g.Releases[len(g.Releases)-1]
		if waiting := newest.Phase == Checked || newest.Replaceable(); !waiting || i >= 0 {
			return nil
		}
		hint = "Push version " + newest.Version + " again if it failed its check, or ask an administrator to approve or retire it."
	}
	return refuse(CodeTooMany, hint, "the releases of studio %s take %d bytes; the limit is %d", g.Studio, used, maxStudioBytes)
}

// checkSize is the limit before roomRules, when a node got the registry in one message.
func (e *editing) checkSize() *Refusal {
	sent := *e.State
	sent.log = auditLog{}            // it is never sent in one message
	sent.operators = nil             // they have their own limit
	sent.languages = languageFiles{} // so do they
	sent.reservations = nil          // they are not sent
	sent.pots = Pots{}               // they are sent separately
	b, err := sent.Snapshot()
	if err != nil || len(b) > maxBytes {
		return refuse(CodeTooMany, upgradeHint, "the registry holds %d bytes; the limit is %d", len(b), maxBytes)
	}
	return nil
}
