package review

import (
	"crypto/sha256"
	"slices"
	"sync"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/wallet"
)

// Secrecy decides which games' draws are kept from players while a round is open (PROTOCOL 59).
// It is safe for concurrent use.
type Secrecy struct {
	Registry func() *registry.State
	Modules  rounds.Modules
	Blobs    *blobs.Store

	cache sync.Map // the result of Hides for each module that has been decided
}

// referenceModules have no report. TestReferenceGames_NeedNoSecrecy stands in for it.
var referenceModules = sync.OnceValue(func() (digests []wallet.Hash) {
	for _, g := range games.All() {
		digests = append(digests, sha256.Sum256(g.Wasm))
	}
	return digests
})

// Hides reports whether a player might gain from knowing the draws of a module's open round. It is
// also true while this node lacks the evidence to tell. It never waits for another node.
func (s *Secrecy) Hides(module wallet.Hash) bool {
	if cached, ok := s.cache.Load(module); ok {
		return cached.(bool)
	}
	hides, decided := s.decide(module)
	if !decided {
		return true
	}
	s.cache.Store(module, hides)
	return hides
}

func (s *Secrecy) decide(module wallet.Hash) (hides, decided bool) {
	if hasNoChoices(s.Modules.Game(module)) || slices.Contains(referenceModules(), module) {
		return false, true
	}
	releases := s.Registry().ReleasesOfModule(registry.Digest(module))
	at := slices.IndexFunc(releases, func(r *registry.Release) bool { return r.Played })
	switch {
	case at < 0:
		return false, false
	case releases[at].Kind == "table":
		return false, true
	case releases[at].Report.IsZero():
		return true, true
	}
	text, err := s.Blobs.Read(blobs.Digest(releases[at].Report))
	if err != nil { // a voter's installer fetches the report, and reports its own failures
		return false, false
	}
	report, err := gate.ParseReport(text)
	if err != nil {
		return true, true
	}
	return report.NeedsSecrecy(), true
}

// hasNoChoices reports whether a loaded game can never offer more than one move.
func hasNoChoices(game gamelogic.Game) bool {
	if game == nil {
		return false
	}
	_, isTable := game.(*table.Game)
	actions := game.Manifest().Actions
	return isTable || len(actions) == 1 && actions[0].Choices <= 1
}
