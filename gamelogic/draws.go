package gamelogic

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
)

// Algorithm identifies how draws are derived from a seed. It is stored in every
// session record, so a number must never be reused.
type Algorithm uint16

// AlgorithmHMACChaCha20 computes HMAC-SHA-256 of the step's context and uses the
// result as a ChaCha20 key. It reads the key stream as little-endian 32-bit words and
// scales each word to its bound by multiplication, with rejection sampling.
const AlgorithmHMACChaCha20 Algorithm = 1

// AlgorithmSeedsAndStep is like AlgorithmHMACChaCha20, but its context omits the module and
// the round number, which the house sets after it knows the client seed.
const AlgorithmSeedsAndStep Algorithm = 2

// seedPrefix starts the server seeds of AlgorithmSeedsAndStep. The commitment to a seed thus
// fixes its algorithm too, and the house cannot pick the one whose outcomes it prefers.
const seedPrefix = "ERDRAWS\x02"

// Seed turns random bytes into a server seed of the algorithm. It keeps at least 192 of their bits.
func (a Algorithm) Seed(random [32]byte) [32]byte {
	if a == AlgorithmSeedsAndStep {
		copy(random[:], seedPrefix)
	}
	return random
}

// AlgorithmOf returns the algorithm that a session with this server seed must use.
func AlgorithmOf(seed [32]byte) Algorithm {
	if string(seed[:len(seedPrefix)]) == seedPrefix {
		return AlgorithmSeedsAndStep
	}
	return AlgorithmHMACChaCha20
}

// MaxClientSeed is the longest client seed in bytes.
const MaxClientSeed = 64

const (
	domainCommitment = "edgereel/seed-commitment/1"
	domainDraws      = "edgereel/draws/1"
	domainSimulation = "edgereel/simulation/1"
	domainDrawLog    = "edgereel/draw-log/1"
)

// Commitment returns the seed commitment that a player is shown before any wager. It
// is SHA-256(length-prefixed domainCommitment || seed). The commitment is never used
// to derive draws.
func Commitment(seed [32]byte) [32]byte {
	return sha256.Sum256(append(field(nil, []byte(domainCommitment)), seed[:]...))
}

// DrawContext identifies one step. Together with the seed, it determines all of the
// step's draws.
type DrawContext struct {
	Algorithm  Algorithm
	ClientSeed []byte // fixed when the session opens, at most MaxClientSeed bytes, may be empty
	Module     [32]byte
	RoundID    uint64 // round number, counted per wallet
	StepNonce  uint64 // step number, counted per session
}

// encode serializes the context. Variable-length fields are length-prefixed, so
// different contexts never have the same encoding.
func (c DrawContext) encode() []byte {
	b := make([]byte, 0, 160)
	b = field(b, []byte(domainDraws))
	b = binary.BigEndian.AppendUint16(b, uint16(c.Algorithm))
	b = field(b, c.ClientSeed)
	if c.Algorithm == AlgorithmHMACChaCha20 {
		b = field(b, c.Module[:])
		b = binary.BigEndian.AppendUint64(b, c.RoundID)
	}
	return binary.BigEndian.AppendUint64(b, c.StepNonce)
}

// field appends a 32-bit big-endian length and the bytes.
func field(b, v []byte) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(len(v)))
	return append(b, v...)
}

// Draw is one entry of a step's draw log.
type Draw struct {
	Index   uint32 // position in the step, from 0
	Bound   uint32 // number of equally likely values
	Value   uint32 // in [0, Bound)
	Rejects uint32 // random words discarded by rejection sampling
}

// Draws supplies and logs the random draws of one step. Play rejects a Draws that has
// already been used. It is not safe for concurrent use.
type Draws struct {
	stream *stream // nil for scripted draws
	script script
	alg    Algorithm
	module [32]byte
	bound  bool // whether the draws are restricted to the module with that digest
	used   bool
	log    []Draw
}

// NewDraws derives the draws of one step. It keeps no reference to the seed. It fails
// only if the algorithm is unknown or the client seed is too long.
func NewDraws(seed [32]byte, c DrawContext) (*Draws, error) {
	if c.Algorithm != AlgorithmHMACChaCha20 && c.Algorithm != AlgorithmSeedsAndStep {
		return nil, fmt.Errorf("%w: unknown algorithm %d", ErrBadDraws, c.Algorithm)
	}
	if len(c.ClientSeed) > MaxClientSeed {
		return nil, fmt.Errorf("%w: client seed of %d bytes, at most %d", ErrBadDraws, len(c.ClientSeed), MaxClientSeed)
	}
	return &Draws{stream: newStream(seed, c.encode()), alg: c.Algorithm, module: c.Module, bound: true}, nil
}

// NewScriptedDraws returns draws that yield the given values in order. It is meant for
// exact enumeration, evaluators and tests. The step traps if a value is not below its
// bound or if the values run out.
func NewScriptedDraws(values []uint32) *Draws {
	return &Draws{script: script{values: values}, alg: 0}
}

// take draws a value in [0, bound) and adds it to the draw log. bound must be at least
// 1.
func (d *Draws) take(bound uint32) (uint32, error) {
	e := Draw{Index: uint32(len(d.log)), Bound: bound}
	if d.stream != nil {
		e.Value, e.Rejects = d.stream.next(bound)
	} else {
		v, err := d.script.next(bound)
		if err != nil {
			return 0, err
		}
		e.Value = v
	}
	d.log = append(d.log, e)
	return e.Value, nil
}

// takeMany is a batched take for unscripted draws. It makes one draw per bound, writes
// the results to values and returns their number. Call overhead dominates the cost of a
// draw, so its loop makes no calls: it stops at a zero bound, a word that might be
// rejected or the end of the buffered words.
func (d *Draws) takeMany(bounds, values []byte) int {
	words, first := d.stream.words[d.stream.at:], len(d.log)
	n := min(len(bounds)/4, len(values)/4, len(words))
	d.log = slices.Grow(d.log, n)
	n = scaleMany(d.log[first:first+n], uint32(first), words, bounds, values)
	d.log, d.stream.at = d.log[:first+n], d.stream.at+uint(n)
	return n
}

// scaleMany is the loop of takeMany. It fills the log, starting with the given index.
func scaleMany(log []Draw, index uint32, words []uint32, bounds, values []byte) int {
	words = words[:len(log)]
	for i := range log {
		bound := binary.LittleEndian.Uint32(bounds[4*i : 4*i+4])
		product := uint64(words[i]) * uint64(bound)
		if uint32(product) <= bound { // see scale
			return i
		}
		log[i] = Draw{Index: index + uint32(i), Bound: bound, Value: uint32(product >> 32)}
		binary.LittleEndian.PutUint32(values[4*i:4*i+4], uint32(product>>32))
	}
	return len(log)
}

// Log returns the draws made so far. The slice is valid only until the next draw.
func (d *Draws) Log() []Draw { return d.log }

// Values returns a copy of the values drawn so far, as NewScriptedDraws takes them.
func (d *Draws) Values() []uint32 {
	values := make([]uint32, len(d.log))
	for i, e := range d.log {
		values[i] = e.Value
	}
	return values
}

// Digest returns the SHA-256 of the draw log. It hashes these fields in order, with
// integers in big-endian form:
//
//   - the length-prefixed string domainDrawLog
//   - the algorithm (u16)
//   - the number of draws (u32)
//   - each draw's Index, Bound, Value and Rejects (u32 each)
func (d *Draws) Digest() [32]byte {
	b := make([]byte, 0, 32+16*len(d.log))
	b = field(b, []byte(domainDrawLog))
	b = binary.BigEndian.AppendUint16(b, uint16(d.alg))
	b = binary.BigEndian.AppendUint32(b, uint32(len(d.log)))
	for _, e := range d.log {
		b = binary.BigEndian.AppendUint32(b, e.Index)
		b = binary.BigEndian.AppendUint32(b, e.Bound)
		b = binary.BigEndian.AppendUint32(b, e.Value)
		b = binary.BigEndian.AppendUint32(b, e.Rejects)
	}
	return sha256.Sum256(b)
}

// Stream supplies the draws of a simulation. It generates draws as production does,
// except that one ChaCha20 key serves a whole block of rounds instead of one step. It
// must never be used for real-money rounds.
type Stream struct{ d Draws }

// NewStream derives the stream of one block of a simulation.
func NewStream(seed, module [32]byte, block uint64) *Stream {
	b := field(nil, []byte(domainSimulation))
	b = field(b, module[:])
	b = binary.BigEndian.AppendUint64(b, block)
	return &Stream{d: Draws{stream: newStream(seed, b), alg: AlgorithmHMACChaCha20, module: module, bound: true}}
}

// Step returns the draws for the next step. It clears the draw log and continues the
// random stream. The result of the previous call becomes invalid.
func (s *Stream) Step() *Draws {
	s.d.log = s.d.log[:0]
	s.d.used = false
	return &s.d
}

// Words fills the slice with the next 32-bit words of the stream.
func (s *Stream) Words(to []uint32) {
	for i := range to {
		to[i] = s.d.stream.word()
	}
}

// Lead replaces the next words of the stream with up to 64 given words. The stream
// continues normally after them. Stratified sampling uses Lead to spread the first
// draws of many rounds evenly. As long as the words are uniformly distributed, the
// probability of each outcome is unchanged.
func (s *Stream) Lead(words []uint32) {
	keyed := s.d.stream
	if int(keyed.at)+len(words) > len(keyed.words) {
		keyed.refill()
	}
	copy(keyed.words[keyed.at:], words)
}

// stream generates the random 32-bit words of AlgorithmHMACChaCha20 from one key.
type stream struct {
	keys  keystream
	words [64]uint32
	at    uint // index of the next word; 64 if the buffer is empty
}

func newStream(seed [32]byte, context []byte) *stream {
	mac := hmac.New(sha256.New, seed[:])
	mac.Write(context)
	var key [32]byte
	mac.Sum(key[:0])
	// Each key is used for only one context, so a zero nonce is safe.
	s := &stream{keys: newKeystream(key), at: 64}
	clear(key[:])
	return s
}

func (s *stream) word() uint32 {
	if s.at == uint(len(s.words)) {
		s.refill()
	}
	s.at++
	return s.words[(s.at-1)%64]
}

// refill is kept out of line so that word is small enough to be inlined.
//
//go:noinline
func (s *stream) refill() {
	s.keys.next(&s.words)
	s.at = 0
}

// next returns a uniform value in [0, bound) and the number of words that rejection
// sampling discarded. bound must be at least 1.
func (s *stream) next(bound uint32) (value, rejects uint32) {
	for {
		if v, ok := scale(uint64(s.word()), uint64(bound), 32); ok {
			return v, rejects
		}
		rejects++
	}
}

// scale maps a uniform x in [0, 2^width) to [0, bound) without bias, or returns false
// if x must be rejected:
//
//	value  = (x * bound) >> width
//	reject = (x * bound) mod 2^width < 2^width mod bound
//
// Each value then results from exactly floor(2^width/bound) inputs. scale requires 1 ≤
// bound ≤ 2^width and width ≤ 32.
func scale(x, bound uint64, width uint) (uint32, bool) {
	m := x * bound
	low := m & (1<<width - 1)
	if low < bound && low < (1<<width-bound)%bound {
		return 0, false
	}
	return uint32(m >> width), true
}

var (
	errScriptEnded = errors.New("gamelogic: the script has no more draws")
	errScriptValue = errors.New("gamelogic: a scripted value is not below its bound")
)

type script struct {
	values []uint32
	at     int
	source func(bound uint32) uint32 // if not nil, it replaces values
}

func (s *script) next(bound uint32) (uint32, error) {
	var v uint32
	switch {
	case s.source != nil:
		v = s.source(bound)
	case s.at == len(s.values):
		return 0, errScriptEnded
	default:
		v = s.values[s.at]
	}
	if v >= bound {
		return 0, errScriptValue
	}
	s.at++
	return v, nil
}
