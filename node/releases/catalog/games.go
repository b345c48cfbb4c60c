package catalog

import (
	"slices"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/wallet"
)

// Games provides the games that this node offers, both released and built-in.
type Games struct {
	Config   *config.Config
	Replicas func() []*replica.Replica // those that are in service
	Registry *registry.Service
	Releases *releases.Service
	Blobs    *blobs.Store
	Modules  []gamelogic.Game // built into the binary
}

// List returns the released and built-in games. Each entry says whether the game is
// enabled for play.
func (c Games) List() []gateway.Game {
	var ids []string
	for _, g := range c.Registry.State().Games() {
		ids = append(ids, g.ID)
	}
	return c.list(ids, c.Modules)
}

// Only is like List, but limited to one game.
func (c Games) Only(game string) []gateway.Game {
	return c.list([]string{game}, slices.DeleteFunc(slices.Clone(c.Modules), func(m gamelogic.Game) bool { return m.Manifest().ID != game }))
}

func (c Games) list(released []string, builtIn []gamelogic.Game) []gateway.Game {
	// A node without replicas cannot see which games the shards have enabled. Listing
	// a disabled game as enabled is safe, because the shard checks again on every game
	// round.
	replicas := c.Replicas()
	unknown := len(replicas) == 0
	enabled := func(game string) bool {
		return slices.ContainsFunc(replicas, func(r *replica.Replica) bool {
			var entry wallet.Catalogue
			r.Group.View(func(sh *wallet.Shard) { entry, _ = sh.Game(game) })
			return entry.Enabled
		})
	}
	state := c.Registry.State()
	var list []gateway.Game
	known := map[string]bool{}
	for _, game := range released {
		want, _ := state.Desired(game)
		b := want.Live
		if b == nil {
			b = want.Canary
		}
		if b == nil {
			continue
		}
		known[want.Game] = true
		g := gateway.Game{ID: want.Game, Version: b.Version, Digest: b.Digest.String(), Modes: listedModes(b.Modes), Enabled: enabled(game) || unknown && want.Enabled}
		if loaded := c.Releases.Game(b.Digest); loaded != nil {
			g.Manifest = loaded.Manifest()
		}
		list = append(list, g)
	}
	for _, m := range builtIn {
		man := m.Manifest()
		if known[man.ID] {
			continue
		}
		list = append(list, gateway.Game{
			ID: man.ID, Version: man.Release, Digest: wallet.Hash(m.Digest()).String(), Modes: listedModes(registry.Declared(man).Modes),
			Enabled: unknown || enabled(man.ID), Manifest: man,
		})
	}
	return list
}

// Pinned returns a game as the players of an operator that pins it to a version get it.
func (c Games) Pinned(game, version string) gateway.Game {
	g, state := gateway.Game{ID: game, Version: version}, c.Registry.State()
	release := state.Release(game, version)
	if release == nil {
		return g
	}
	g.Digest, g.Modes = release.Module.String(), listedModes(release.Modes)
	if loaded := c.Releases.Game(release.Module); loaded != nil {
		g.Manifest = loaded.Manifest()
	}
	replicas := c.Replicas()
	g.Enabled = len(replicas) == 0 && state.TakesRounds(release)
	for _, r := range replicas {
		r.Group.View(func(sh *wallet.Shard) {
			_, playable := sh.PinnedModule(game, version)
			g.Enabled = g.Enabled || playable
		})
	}
	return g
}

func listedModes(modes []registry.Mode) (list []gateway.Mode) {
	for _, m := range modes {
		list = append(list, gateway.Mode{Name: m.Name, CostX100: uint32(m.CostX100), RTP: m.RTP, MaxWinX: uint64(m.MaxWinX)})
	}
	return list
}

// StakeLimits converts the configured maximum stakes per currency and brand to the
// ledger's type.
func StakeLimits(configured config.Limits) []wallet.StakeLimit {
	var limits []wallet.StakeLimit
	for _, s := range configured.StakeLimits() {
		limits = append(limits, wallet.StakeLimit{Operator: s.Operator, Currency: s.Currency, MaxStakeMinor: s.MaxStakeMinor})
	}
	return limits
}

// Bootstrap returns the operations that add missing operators and built-in games to a
// shard. It never changes existing ones, so a restart cannot undo an operator's
// changes.
func (c Games) Bootstrap(s *wallet.Shard) []wallet.Op {
	meta := wallet.Meta{Actor: c.Config.Node, Reason: "bootstrap"}
	var ops []wallet.Op
	for _, o := range c.Config.Operators {
		if _, ok := s.OperatorProfile(o.ID); !ok && o.Area == "" { // the registry creates an operator with an area
			ops = append(ops, &wallet.Operator{
				Meta: meta, Operator: o.ID, Jurisdiction: o.Jurisdiction, MinCycleMS: o.MinCycleMS, SecondApprover: o.SecondApprover,
			})
		}
	}
	present := map[string]bool{}
	for _, g := range s.Games() {
		present[g.Game] = true
	}
	for _, m := range c.Modules {
		if !present[m.Manifest().ID] {
			entry := rounds.Catalogue(m, c.Config.Limits.MaxStakeMinor)
			entry.Meta = meta
			ops = append(ops, entry)
		}
	}
	return ops
}

// OpenModule returns the module with the given digest, if browser.open_games allows
// players to download it.
func (c Games) OpenModule(text string) ([]byte, error) {
	digest, err := blobs.ParseDigest(text)
	if err != nil {
		return nil, api.Refuse("invalid", "%s", err)
	}
	module, loaded := c.Releases.Game(digest).(*gamelogic.Module)
	if loaded && isOpen(c.Config, module.Manifest().ID) {
		return c.Blobs.Read(digest)
	}
	// A retired version is not loaded, but its players can still verify their rounds.
	releases := c.Registry.State().ReleasesOfModule(registry.Digest(digest))
	if !c.Blobs.Has(digest) || !slices.ContainsFunc(releases, func(r *registry.Release) bool { return isOpenRelease(c.Config, r) }) {
		return nil, api.Refuse("unknown_blob", "no module %s is open to players", digest)
	}
	return c.Blobs.Read(digest)
}
