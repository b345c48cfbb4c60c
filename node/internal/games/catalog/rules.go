package catalog

import (
	"fmt"
	"sync"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/internal/casino/gamerules"
	"github.com/edgereel/edgereel/storage/blobs"
)

// maxCachedRules limits the cache to 128 MiB of rules, and to a few MiB with typical ones.
const maxCachedRules = 256

// Rules serves the rules of the releases that players can meet. It is safe for concurrent use.
type Rules struct {
	catalog Games
	builtIn map[blobs.Digest][]byte

	mu       sync.Mutex
	byModule map[blobs.Digest]*gamerules.Rules // nil for a release without rules
}

// Rules returns the rules of the released games and of the given built-in ones.
func (c Games) Rules(builtIn []games.Game) *Rules {
	r := &Rules{catalog: c, builtIn: map[blobs.Digest][]byte{}, byModule: map[blobs.Digest]*gamerules.Rules{}}
	for _, module := range c.Modules {
		for _, game := range builtIn {
			if game.ID == module.Manifest().ID {
				r.builtIn[module.Digest()] = game.Rules
			}
		}
	}
	return r
}

// In returns a module's rules in the closest language as JSON, or "" if it has none.
func (r *Rules) In(digest, language string) (string, error) {
	module, err := blobs.ParseDigest(digest)
	if err != nil {
		return "", api.Refuse("invalid", "%s", err)
	}
	r.mu.Lock()
	rules, cached := r.byModule[module]
	r.mu.Unlock()
	if !cached {
		text, err := r.read(module)
		if len(text) > 0 {
			rules, err = gamerules.Decode(text)
		}
		if err != nil {
			return "", err
		}
		r.remember(module, rules)
	}
	if rules == nil {
		return "", nil
	}
	return rules.In(language)
}

func (r *Rules) remember(module blobs.Digest, rules *gamerules.Rules) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for evicted := range r.byModule { // in random order
		if len(r.byModule) < maxCachedRules {
			break
		}
		delete(r.byModule, evicted)
	}
	r.byModule[module] = rules
}

func (r *Rules) read(module blobs.Digest) ([]byte, error) {
	if text, found := r.builtIn[module]; found {
		return text, nil
	}
	for _, release := range r.catalog.Registry.State().Releases("") {
		if !release.Played || blobs.Digest(release.Module) != module {
			continue
		}
		if release.ParSheet.IsZero() {
			return nil, nil
		}
		text, err := r.catalog.Blobs.Read(blobs.Digest(release.ParSheet))
		if err != nil {
			return nil, api.Refuse("not_here", "this node cannot read the rules of %s", release.Game)
		}
		sheet, err := gate.ParsePAR(text)
		if err != nil {
			return nil, fmt.Errorf("read the rules of %s: %w", release.Game, err)
		}
		return sheet.Rules, nil
	}
	return nil, api.Refuse("unknown_blob", "no module %s has been in play", module)
}
