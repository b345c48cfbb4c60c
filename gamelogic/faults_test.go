package gamelogic_test

import (
	"bytes"

	"github.com/edgereel/edgereel/gamelogic/internal/dirty"
)

// knownFault is a fault of the engine, with a statement that brings it about.
type knownFault struct {
	name      string
	fault     dirty.Faults
	processor string
	statement func(*crowded) []byte
}

// The statements need four locals of each type.
var knownFaults = []knownFault{
	{"remainder", dirty.Remainder, "arm64", func(c *crowded) []byte {
		const or, remainder = 0x84, 0x82
		return c.withoutRegisters(30, cat(c.at('l', 0), c.at('l', 1), c.constant('l', 1), []byte{or, remainder}, c.set('l', 2)))
	}},
	{"popcount", dirty.Popcount, "arm64", func(c *crowded) []byte {
		const load8S, popcount = 0x2c, 0x69
		return c.keep('i', cat(c.access(nil, load8S), []byte{popcount}))
	}},
	{"zero before and", dirty.ZeroBeforeAnd, "amd64", func(c *crowded) []byte {
		const and, lessSigned = 0x71, 0x48
		return c.branch(cat(i32c(0), c.at('i', 0), c.at('i', 1), []byte{and, lessSigned}))
	}},
	{"unsigned and", dirty.UnsignedAnd, "arm64", func(c *crowded) []byte {
		const and, greaterUnsigned = 0x71, 0x4b
		return c.branch(cat(c.at('i', 0), c.at('i', 1), []byte{and}, i32c(0), []byte{greaterUnsigned}))
	}},
	{"float select", dirty.FloatSelect, "amd64", func(c *crowded) []byte {
		const f64Const, choose = 0x44, 0x1b
		return c.besideNegation(cat(c.at('d', 0), []byte{f64Const, 8: 0x40}, coin(), []byte{choose}))
	}},
	{"copysign", dirty.Copysign, "amd64", func(c *crowded) []byte {
		const drop, copysign = 0x1a, 0xa6
		return c.besideNegation(cat(coin(), []byte{drop}, c.at('d', 0), c.at('d', 1), []byte{copysign}))
	}},
	{"unsigned to float", dirty.UnsignedToFloat, "amd64", func(c *crowded) []byte {
		const signed, unsigned = 0xb9, 0xba
		convert := func(op byte) []byte { return cat(c.at('l', 0), []byte{op}, c.set('d', 3)) }
		return either(convert(signed), c.withoutRegisters(14, convert(unsigned)))
	}},
	{"bit scan", dirty.BitScan, "old amd64", func(c *crowded) []byte {
		const extend, multiply, trailingZeros = 0xad, 0x7e, 0x7a
		oftenZero := cat(c.at('l', 0), coin(), []byte{extend, multiply}, c.set('l', 0))
		return cat(oftenZero, c.withoutRegisters(14, cat(c.at('l', 0), []byte{trailingZeros}, c.set('l', 2))), c.keep('l', c.at('l', 0)))
	}},
}

func coin() []byte { return cat(i32c(2), call(0)) }

func either(first, second []byte) []byte {
	return cat(coin(), []byte{0x04, 0x40}, first, []byte{0x05}, second, []byte{0x0b})
}

// besideNegation computes an f64 on one side of a branch. The other side leaves the first f64 local
// in the first register, so that is where the engine reloads it.
func (c *crowded) besideNegation(value []byte) []byte {
	const negate = 0x9a
	return cat(either(cat(c.at('d', 0), []byte{negate}, c.set('d', 0)), cat(value, c.set('d', 2))), c.keep('d', c.at('d', 2)))
}

// withoutRegisters runs a statement while n products wait on the operand stack.
func (c *crowded) withoutRegisters(n int, statement []byte) (code []byte) {
	const add, multiply = 0x7c, 0x7e
	for i := range n {
		code = cat(code, c.at('l', i%4), c.constant('l', int64(3+i)), []byte{multiply})
	}
	return cat(code, statement, bytes.Repeat([]byte{add}, n-1), c.set('l', 3))
}
