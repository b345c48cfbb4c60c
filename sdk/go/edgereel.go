// Package edgereel is the Go kit for game modules that implement ABI v1. It validates
// the input header and encodes the output for the host, without allocating. It has no
// dependencies and its own go.mod, so you can copy the directory into your project. It
// builds with Go 1.24 and newer, and is also written for TinyGo:
//
//	GOOS=wasip1 GOARCH=wasm go build -buildmode=c-shared -ldflags="-s -w" -o game.wasm .
//
// A module exports its game once and has an empty main function:
//
//	func init() { edgereel.Export(coin{}) }
//	func main() {}
//
// Validate the input before the first draw, because an error after a draw is an
// incident. Amounts are integers in the units of Input.StakeMinor. Declare unit_stake in
// the manifest, and the host scales each win to the player's stake. The host restores the
// module's memory after every step, so changes to variables do not persist. The ABI is
// specified in docs/reference/abi.md.
package edgereel

import "encoding/binary"

// Limits of the ABI, in bytes.
const (
	MaxState        = 4096
	MaxPresentation = 16384
)

const (
	ioSize       = 65536
	outputOffset = 16384
	headerSize   = 32
)

// Game is the interface that a game module implements.
type Game interface {
	// Manifest returns the game's manifest as JSON. See docs/reference/abi.md.
	Manifest() string
	// Play evaluates one step. The outcome must depend only on the input and the
	// draws. Play returns the result of Output.Close or Output.KeepOpen, or an error
	// code. It must not retain in or out.
	Play(in *Input, draws Draws, out *Output) Code
}

// Adviser is a Game in which the player makes choices. It declares the strategy on
// which the game's RTP and other statistics are based.
type Adviser interface {
	Game
	// Advise chooses the strategy's next move in an open round. in.Action is 0. It
	// returns the result of Advice, or an error code.
	Advise(in *Input) Code
}

// Advice encodes an offered action and one of its choices as the result of Advise.
func Advice(action, choice uint32) Code { return Code(choice<<5 | action) }

// Draws supplies uniformly distributed random values. In a module they come from the
// host. A test can provide its own implementation.
type Draws interface {
	// Draw returns a value in [0, bound). bound must be at least 1.
	Draw(bound uint32) uint32
	// DrawMany replaces each bound, in order, with a value in [0, bound). It makes a
	// single call to the host.
	DrawMany(bounds []uint32)
}

// Code is the result of a step. It is the length of the output, or a negative error
// code.
type Code int32

// Error codes. If a game returns one, the step is not played.
const (
	BadInput      Code = -1 // the stake, mode or choice is invalid for this game
	BadState      Code = -3 // this game cannot have written the state
	UnknownAction Code = -4 // the action does not exist or is not currently offered
	Internal      Code = -5 // the game cannot continue; this is always an incident
)

// Input describes the step to evaluate.
type Input struct {
	Action     uint32
	Mode       uint32
	Choice     uint32 // the player's choice, or 0 if the action has no choices
	StakeMinor int64  // the manifest's unit_stake, or without one, the round's base stake
	State      []byte // the state saved by the previous step; empty in a new round
}

// Output builds the result of a step. Write the state first, if the round continues,
// and then the presentation. If either exceeds its limit, Close and KeepOpen return
// Internal and the step becomes an incident.
type Output struct {
	bytes []byte
	at    int
	limit int // the offset that the presentation must not exceed
	state int
	full  bool
}

// State saves the state for the next step. Call it at most once, before writing the
// presentation.
func (o *Output) State(state []byte) {
	if o.at != headerSize || len(state) > MaxState {
		o.full = true
		return
	}
	o.at += copy(o.bytes[headerSize:], state)
	o.limit = o.at + MaxPresentation
	o.state = len(state)
}

// Text appends text to the presentation.
func (o *Output) Text(s string) {
	if o.at+len(s) > o.limit {
		o.full = true
		return
	}
	o.at += copy(o.bytes[o.at:], s)
}

// Number appends a number in decimal.
func (o *Output) Number(v uint64) {
	var digits [20]byte
	n := len(digits)
	for {
		n--
		digits[n] = byte('0' + v%10)
		v /= 10
		if v == 0 {
			break
		}
	}
	if o.at+len(digits)-n > o.limit {
		o.full = true
		return
	}
	o.at += copy(o.bytes[o.at:], digits[n:])
}

// Quoted appends s in double quotes. It does not escape s.
func (o *Output) Quoted(s string) {
	o.Text(`"`)
	o.Text(s)
	o.Text(`"`)
}

// Amount appends an amount as a JSON string.
func (o *Output) Amount(minor int64) {
	o.Text(`"`)
	o.Number(uint64(minor))
	o.Text(`"`)
}

// Close ends the round. winMinor is the win of this step alone.
func (o *Output) Close(winMinor int64) Code { return o.finish(winMinor, 1, 0) }

// KeepOpen ends the step and leaves the round open. If bit i of actions is set, the
// action with id i is offered next.
func (o *Output) KeepOpen(winMinor int64, actions uint32) Code { return o.finish(winMinor, 0, actions) }

func (o *Output) finish(winMinor int64, flags, actions uint32) Code {
	if o.full {
		return Internal
	}
	le := binary.LittleEndian
	le.PutUint64(o.bytes[0:], uint64(winMinor))
	le.PutUint32(o.bytes[8:], flags)
	le.PutUint32(o.bytes[12:], actions)
	le.PutUint32(o.bytes[16:], uint32(o.state))
	le.PutUint32(o.bytes[20:], uint32(o.at-headerSize-o.state))
	le.PutUint64(o.bytes[24:], 0)
	return Code(o.at)
}

// Block holds the 64 KiB of memory that a module shares with its host. The kit
// provides one in a module. A test can create its own to run a game natively.
type Block struct {
	words [ioSize / 8]uint64 // uint64 for 8-byte alignment
	in    Input              // a field rather than a local, so that a step does not allocate
	out   Output
}

// PlayStep implements edgereel_play. It evaluates the step whose input is in the first
// length bytes of the block.
func (b *Block) PlayStep(g Game, draws Draws, length int32) Code {
	if !b.read(length) {
		return BadInput
	}
	b.out = Output{bytes: b.Bytes()[outputOffset:], at: headerSize, limit: headerSize + MaxPresentation}
	return g.Play(&b.in, draws, &b.out)
}

// AskAdvice implements edgereel_advise for the input in the block. It returns Internal
// if g is not an Adviser, so such a game must not offer the player a choice.
func (b *Block) AskAdvice(g Game, length int32) Code {
	a, _ := g.(Adviser)
	return b.advise(a, length)
}

func (b *Block) advise(a Adviser, length int32) Code {
	if !b.read(length) {
		return BadInput
	}
	if a != nil {
		return a.Advise(&b.in)
	}
	return Internal
}

// read decodes the input header and reports whether it is valid in ABI v1.
func (b *Block) read(length int32) bool {
	if length < headerSize || length > outputOffset {
		return false
	}
	le, all := binary.LittleEndian, b.Bytes()
	b.in = Input{
		Action: le.Uint32(all[4:]), Mode: le.Uint32(all[8:]), Choice: le.Uint32(all[12:]),
		StakeMinor: int64(le.Uint64(all[16:])), State: all[headerSize:length:length],
	}
	// The first comparison checks both that the version is 1 and that no flag is set.
	return le.Uint32(all) == 1 && le.Uint32(all[24:]) == uint32(length-headerSize)
}

// WriteManifest implements edgereel_manifest. It copies the manifest to the output
// area and returns its length.
func (b *Block) WriteManifest(g Game) int32 {
	return int32(copy(b.Bytes()[outputOffset:], g.Manifest()))
}
