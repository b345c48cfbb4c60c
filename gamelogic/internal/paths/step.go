package paths

import (
	"encoding/binary"
	"math/bits"
)

// Step is the input of a played step, and what it led to.
type Step struct {
	Mode, Action, Choice              uint32 // the first two are IDs in the manifest
	StakeMinor, WonMinor, WonFraction int64
	State                             []byte
	Values                            []uint32 // of its draws
	Fuel                              int64
	Open                              bool // the round goes on
}

// Result is the part of a step's outcome that decides its kind.
type Result struct {
	WinMinor  int64
	Failed    bool
	LastBound uint32 // of its draws
}

func mix(hash, word uint64) uint64 {
	hi, lo := bits.Mul64(hash^word^0xe7037ed1a0b428db, 0x9e3779b97f4a7c15)
	return hi ^ lo
}

func pair(a, b uint32) uint64 { return uint64(a)<<32 | uint64(b) }

// These odd constants spread fields over a word, so that one call of mix can take their sum.
const k1, k2, k3, k4 = 0xa0761d6478bd642f, 0x8ebc6af09c88c6e3, 0x589965cc75374cc3, 0x1d8e4e27c47d124f

func (s *Step) hash(seed, shape uint64) uint64 {
	hash := seed + shape*k1 + uint64(s.Choice)*k1 + uint64(s.StakeMinor)*k2 + uint64(s.WonMinor)*k3 + uint64(s.WonFraction)*k4
	for _, v := range s.Values {
		hash = bits.RotateLeft64(hash*k1, 32) + uint64(v)
	}
	state := s.State
	for ; len(state) >= 8; state = state[8:] {
		hash = mix(hash, binary.LittleEndian.Uint64(state))
	}
	var rest uint64
	for _, b := range state {
		rest = rest<<8 | uint64(b)
	}
	return mix(hash*k2, rest)
}

// shape is the hash of what all steps of a path or kind have in common.
func (s *Step) shape() uint64 {
	return uint64(s.Mode)*k4 + uint64(s.Action)*k3 + uint64(len(s.State))*k2 + uint64(len(s.Values))*k1
}

func (s *Step) sizeBytes() int { return 24 + len(s.State) + len(s.Values) + len(s.Values)/2 }

func (s *Step) path(shape uint64) group { return newGroup(mix(shape, uint64(s.Fuel)), s.sizeBytes()) }

func (s *Step) kind(shape uint64, r Result) group {
	var class uint32
	switch {
	case r.Failed:
		class = 1
	case r.WinMinor > 0: // one class for about every factor of four
		class = 2 + uint32(64+bits.Len64(uint64(r.WinMinor))-bits.Len64(uint64(s.StakeMinor)))/2
	}
	if s.Open {
		class += 1 << 8
	}
	return newGroup(mix(shape, pair(class, r.LastBound)), s.sizeBytes()) | kindBit
}

func (s *Step) encode(hash uint64) []byte {
	b := binary.BigEndian.AppendUint64(make([]byte, 0, s.sizeBytes()), hash)
	var open int64
	if s.Open {
		open = 1
	}
	for _, n := range [...]int64{open, int64(s.Mode), int64(s.Action), int64(s.Choice), s.StakeMinor, s.WonMinor, s.WonFraction, s.Fuel, int64(len(s.Values))} {
		b = binary.AppendUvarint(b, uint64(n))
	}
	for _, v := range s.Values {
		b = binary.AppendUvarint(b, uint64(v))
	}
	return append(b, s.State...)
}

func decode(b []byte) (s Step) {
	b = b[8:]
	next := func() int64 {
		n, length := binary.Uvarint(b)
		b = b[length:]
		return int64(n)
	}
	s.Open = next() == 1
	s.Mode, s.Action, s.Choice = uint32(next()), uint32(next()), uint32(next())
	s.StakeMinor, s.WonMinor, s.WonFraction, s.Fuel = next(), next(), next(), next()
	s.Values = make([]uint32, next())
	for i := range s.Values {
		s.Values[i] = uint32(next())
	}
	s.State = b
	return s
}
