//go:build wasip1 || wasm_unknown

package edgereel

import "unsafe"

//go:wasmimport edgereel draw
func hostDraw(bound uint32) uint32

//go:wasmimport edgereel draw_many
func hostDrawMany(bounds, values unsafe.Pointer, n uint32)

type hostDraws struct{}

func (hostDraws) Draw(bound uint32) uint32 { return hostDraw(bound) }

func (hostDraws) DrawMany(bounds []uint32) {
	p := unsafe.Pointer(unsafe.SliceData(bounds))
	hostDrawMany(p, p, uint32(len(bounds)))
}

// A module contains a single game, so the kit keeps its state in package variables.
// Only block changes after initialisation.
var (
	block    Block
	exported Game
	adviser  Adviser
	draws    Draws = hostDraws{}
)

// Export registers g as this module's game. Call it once, from init.
func Export(g Game) {
	exported = g
	// The first assertion to an interface type makes the runtime grow the memory. In a
	// step, it would be the first one every time, and would cost the host a new instance.
	adviser, _ = g.(Adviser)
}

//go:wasmexport edgereel_abi_1
func edgereelABI1() int32 { return 1 }

//go:wasmexport edgereel_io
func edgereelIO() uint32 { return uint32(uintptr(unsafe.Pointer(&block.words))) }

//go:wasmexport edgereel_manifest
func edgereelManifest() int32 { return block.WriteManifest(exported) }

//go:wasmexport edgereel_play
func edgereelPlay(length int32) int32 { return int32(block.PlayStep(exported, draws, length)) }

//go:wasmexport edgereel_advise
func edgereelAdvise(length int32) int32 { return int32(block.advise(adviser, length)) }
