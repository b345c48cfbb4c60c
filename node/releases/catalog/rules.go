package catalog

import (
	"fmt"
	"slices"
	"sync"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/web/gamerules"
)

// maxCachedRules limits the cache to 128 MiB of rules, and to a few MiB with typical ones.
const maxCachedRules = 256

// Rules serves the rules of the releases that players can meet. It is safe for concurrent use.
type Rules struct {
	catalog Games
	builtIn map[blobs.Digest][]byte

	mu     sync.Mutex
	byFile map[blobs.Digest]*gamerules.Rules // nil for a release without rules
}

// Rules returns the rules of the released games and of the given built-in ones.
func (c Games) Rules(builtIn []games.Game) *Rules {
	r := &Rules{catalog: c, builtIn: map[blobs.Digest][]byte{}, byFile: map[blobs.Digest]*gamerules.Rules{}}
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
	file, err := r.fileOf(module)
	if err != nil {
		return "", err
	}
	r.mu.Lock()
	rules, cached := r.byFile[file]
	r.mu.Unlock()
	if !cached {
		text, err := r.read(file)
		if len(text) > 0 {
			rules, err = gamerules.Decode(text)
		}
		if err != nil {
			return "", err
		}
		r.remember(file, rules)
	}
	if rules == nil {
		return "", nil
	}
	return rules.In(language)
}

func (r *Rules) remember(file blobs.Digest, rules *gamerules.Rules) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for evicted := range r.byFile { // in random order
		if len(r.byFile) < maxCachedRules {
			break
		}
		delete(r.byFile, evicted)
	}
	r.byFile[file] = rules
}

// fileOf returns the digest of the PAR sheet whose rules are in force for a module. It returns the
// module's own digest for a built-in game, and zero if there is no sheet.
func (r *Rules) fileOf(module blobs.Digest) (blobs.Digest, error) {
	releases := r.catalog.Registry.State().ReleasesOfModule(registry.Digest(module))
	i := slices.IndexFunc(releases, func(x *registry.Release) bool { return x.Played })
	switch _, builtIn := r.builtIn[module]; {
	case builtIn && (i < 0 || releases[i].InForce() == releases[i]):
		return module, nil
	case i < 0:
		return blobs.Digest{}, api.Refuse("unknown_blob", "no module %s has been in play", module)
	}
	return blobs.Digest(releases[i].InForce().ParSheet), nil
}

func (r *Rules) read(file blobs.Digest) ([]byte, error) {
	if text, builtIn := r.builtIn[file]; builtIn || file == (blobs.Digest{}) {
		return text, nil
	}
	text, err := r.catalog.Blobs.Read(file)
	if err != nil {
		return nil, api.Refuse("not_here", "this node cannot read the game's rules")
	}
	sheet, err := gate.ParsePAR(text)
	if err != nil {
		return nil, fmt.Errorf("read the rules in %s: %w", file, err)
	}
	return sheet.Rules, nil
}
