package review

import (
	"context"
	"crypto/sha256"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/proof"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/wallet"
)

const watchEvery = 2 * time.Second

// These limits keep the enumerations of a release to the background work that a voter can afford.
const (
	recountLeaves  = 10_000_000
	recountStates  = 2000
	recountTimeout = 30 * time.Second
)

// Secrecy decides which games' draws are kept from players while a round is open (PROTOCOL 59).
// It is safe for concurrent use.
type Secrecy struct {
	Registry func() *registry.State
	Modules  rounds.Modules
	Blobs    *blobs.Store

	cache sync.Map // the secrecy of each module that has been decided
}

type secrecy struct {
	hides bool
	// exposed is set if, in addition, the check is from a release that sent the draws digest.
	exposed bool
	// earlier is the report of an exposed release, until Watch has enumerated its modes again.
	earlier *gate.Report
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
func (s *Secrecy) Hides(module wallet.Hash) bool { return s.of(module).hides }

func (s *Secrecy) of(module wallet.Hash) secrecy {
	if cached, ok := s.cache.Load(module); ok {
		return cached.(secrecy)
	}
	found, decided := s.decide(module)
	if !decided {
		return secrecy{hides: true}
	}
	cached, _ := s.cache.LoadOrStore(module, found)
	return cached.(secrecy)
}

// recounted is like of, but first enumerates the small modes of an earlier report. Such a report does
// not say whether it took anything for hidden, so an ordinary gamble looks like a hidden prize.
func (s *Secrecy) recounted(ctx context.Context, module wallet.Hash) secrecy {
	found := s.of(module)
	if found.earlier == nil {
		return found
	}
	game := s.Modules.Game(module)
	if game == nil {
		return found
	}
	ctx, cancel := context.WithTimeout(ctx, recountTimeout)
	defer cancel()
	for i, m := range found.earlier.Modes {
		if m.Exact == nil || m.Exact.RTPOptimal == "" || m.Exact.Leaves > recountLeaves || m.Exact.States > recountStates {
			continue
		}
		x, err := proof.Exact(ctx, game, proof.ExactConfig{Mode: m.Mode, StakeMinor: m.StakeMinor, MaxTerms: 1, Workers: 1})
		if p := x.Playable; err == nil && p != nil && p.Optimal.Cmp(p.InformedOptimal) == 0 {
			found.earlier.Modes[i].HiddenDraws = "harmless"
		}
	}
	hides := found.earlier.NeedsSecrecy()
	found = secrecy{hides: hides, exposed: hides}
	s.cache.Store(module, found)
	return found
}

func (s *Secrecy) decide(module wallet.Hash) (_ secrecy, decided bool) {
	if hasNoChoices(s.Modules.Game(module)) || slices.Contains(referenceModules(), module) {
		return secrecy{}, true
	}
	releases := s.Registry().ReleasesOfModule(registry.Digest(module))
	at := slices.IndexFunc(releases, func(r *registry.Release) bool { return r.Played })
	switch {
	case at < 0:
		return secrecy{}, false
	case releases[at].Kind == "table":
		return secrecy{}, true
	case releases[at].Report.IsZero():
		return secrecy{hides: true}, true
	}
	text, err := s.Blobs.Read(blobs.Digest(releases[at].Report))
	if err != nil { // a voter's installer fetches the report, and reports its own failures
		return secrecy{}, false
	}
	report, err := gate.ParseReport(text)
	if err != nil {
		return secrecy{hides: true}, true
	}
	hides, recent := report.NeedsSecrecy(), slices.ContainsFunc(report.Modes, func(m gate.Mode) bool { return m.HiddenDraws != "" })
	if hides && !recent {
		return secrecy{hides: true, exposed: true, earlier: report}, true
	}
	return secrecy{hides: hides}, true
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

// Watch calls publish, until ctx is done, for each release whose draws earlier nodes may have
// exposed. It passes true at first, and false once the release takes no rounds or is found harmless.
func (s *Secrecy) Watch(ctx context.Context, publish func(game, version string, exposed bool)) {
	published := map[registry.Digest]*registry.Release{}
	for {
		exposed := map[registry.Digest]*registry.Release{}
		for _, r := range s.Registry().TakingRounds() {
			if exposed[r.Module] != nil || !s.recounted(ctx, wallet.Hash(r.Module)).exposed {
				continue
			}
			if exposed[r.Module] = published[r.Module]; published[r.Module] == nil {
				exposed[r.Module] = r
				publish(r.Game, r.Version, true)
			}
		}
		for module, r := range published {
			if exposed[module] == nil {
				publish(r.Game, r.Version, false)
			}
		}
		published = exposed
		if !wait.For(ctx, watchEvery) {
			return
		}
	}
}
