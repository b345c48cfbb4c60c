// Package trials embeds deliberately faulty games. They play normally until a big win,
// and then trap or loop forever. A node includes them only if it is built with the
// "faults" build tag.
package trials

import (
	_ "embed"

	"github.com/edgereel/edgereel/games"
)

// Names of the games.
const (
	Traps   = "trap-reel"
	Runaway = "loop-reel"
)

//go:embed trap-reel.wasm
var traps []byte

//go:embed loop-reel.wasm
var runaway []byte

// Program returns the built-in games of a fault-injection build: the reference games
// and the faulty ones.
func Program() []games.Game {
	all := games.All()
	for _, wasm := range Modules() {
		all = append(all, games.Game{Wasm: wasm})
	}
	return all
}

// Modules returns the faulty modules. The caller must not modify them.
func Modules() [][]byte { return [][]byte{traps, runaway} }
