package catalog

import (
	"slices"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/registry"
)

// Sharing decides which release files a node gets (PROTOCOL 34). An edge runs no games, so
// it gets only the modules and front ends that any player may download.
type Sharing struct {
	Config   *config.Config
	Registry *registry.Service
	// Trusts reports whether a node has a voter's rights.
	Trusts func(node string) bool
}

// AllowBlob reports whether a node may download a file from this one.
func (s Sharing) AllowBlob(node string, digest [32]byte) bool {
	state := s.Registry.State()
	return s.Trusts(node) || slices.Contains(s.openModules(state), digest) || slices.Contains(frontEnds(state), digest)
}

// Hold returns the files that this node must fetch.
func (s Sharing) Hold(state *registry.State) registry.Hold {
	if s.Trusts(s.Config.Node) {
		return state.Hold()
	}
	open := s.openModules(state)
	if s.Config.Browser.Address == "" {
		return registry.Hold{Modules: open, Blobs: open}
	}
	return registry.Hold{Modules: open, Blobs: append(frontEnds(state), open...)}
}

func frontEnds(state *registry.State) (zips []registry.Digest) {
	for _, r := range state.ReleasesAndRevisions() {
		if r.ServesFrontEnd() {
			zips = append(zips, r.FrontEnd)
		}
	}
	return zips
}

func (s Sharing) openModules(state *registry.State) (modules []registry.Digest) {
	for _, r := range state.Releases("") {
		if isOpenRelease(s.Config, r) {
			modules = append(modules, r.Module)
		}
	}
	return modules
}

func isOpenRelease(cfg *config.Config, r *registry.Release) bool {
	return r.Played && r.Kind == "wasm" && isOpen(cfg, r.Game)
}

// isOpen reports whether players may download a game's module.
func isOpen(cfg *config.Config, game string) bool {
	return slices.Contains(cfg.Browser.OpenGames, "*") || slices.Contains(cfg.Browser.OpenGames, game)
}
