package paths

import (
	"encoding/binary"
	"math/bits"
)

// Step is the input of a played step, and the fuel that it used.
type Step struct {
	Mode, Action, Choice              uint32 // the first two are IDs in the manifest
	StakeMinor, WonMinor, WonFraction int64
	State                             []byte
	Values                            []uint32 // of its draws
	Fuel                              int64
}

// Result is the part of a step's outcome that decides its kind.
type Result struct {
	WinMinor     int64
	Open, Failed bool
	LastBound    uint32 // of its draws
}

func mix(hash, word uint64) uint64 {
	hi, lo := bits.Mul64(hash^word^0xe7037ed1a0b428db, 0x9e3779b97f4a7c15)
	return hi ^ lo
}

func pair(a, b uint32) uint64 { return uint64(a)<<32 | uint64(b) }

func (s *Step) hash(seed, shape uint64) uint64 {
	hash := mix(mix(seed^shape, uint64(s.Choice)^bits.ReverseBytes64(uint64(s.WonMinor))), uint64(s.StakeMinor)^uint64(s.WonFraction)<<8)
	values, state := s.Values, s.State
	for ; len(values) >= 2; values = values[2:] {
		hash = mix(hash, pair(values[0], values[1]))
	}
	for ; len(state) >= 8; state = state[8:] {
		hash = mix(hash, binary.LittleEndian.Uint64(state))
	}
	var rest uint64
	for _, b := range state {
		rest = rest<<8 | uint64(b)
	}
	for _, v := range values {
		hash = mix(hash, uint64(v))
	}
	return mix(hash, rest)
}

// shape is the hash of what all steps of a path or kind have in common.
func (s *Step) shape() uint64 {
	return mix(mix(0, pair(s.Mode, s.Action)), pair(uint32(len(s.State)), uint32(len(s.Values))))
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
	if r.Open {
		class += 1 << 8
	}
	return newGroup(mix(shape, pair(class, r.LastBound)), s.sizeBytes()) | kindBit
}

func (s *Step) encode(hash uint64) []byte {
	b := binary.BigEndian.AppendUint64(make([]byte, 0, s.sizeBytes()), hash)
	for _, n := range [...]int64{int64(s.Mode), int64(s.Action), int64(s.Choice), s.StakeMinor, s.WonMinor, s.WonFraction, s.Fuel, int64(len(s.Values))} {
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
	s.Mode, s.Action, s.Choice = uint32(next()), uint32(next()), uint32(next())
	s.StakeMinor, s.WonMinor, s.WonFraction, s.Fuel = next(), next(), next(), next()
	s.Values = make([]uint32, next())
	for i := range s.Values {
		s.Values[i] = uint32(next())
	}
	s.State = b
	return s
}
