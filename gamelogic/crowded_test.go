package gamelogic_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// crowded generates games that keep more values live than a CPU has registers, which is where
// a compiler is most likely to be wrong. A game fills its locals from draws, applies every
// numeric instruction to them, and shows them all in its presentation.
type crowded struct {
	*rand.Rand
	types string // the value types in use, as in meter.Limits.Imports
	live  int    // locals of each type
	ops   []numeric
	word  func() []byte // returns an expression with 32 random bits
}

// numeric is an instruction that pops operands and pushes a result.
type numeric struct {
	code     []byte
	operands string
	result   byte
}

// numerics has the signature of each range of opcodes. Those from 100 on have the prefix 0xfc, and
// 1b is select.
const numerics = `
	45-45:i>i 46-4f:ii>i 50-50:l>i 51-5a:ll>i 5b-60:ff>i 61-66:dd>i 67-69:i>i 6a-78:ii>i 79-7b:l>l 7c-8a:ll>l
	8b-91:f>f 92-98:ff>f 99-9f:d>d a0-a6:dd>d a7-a7:l>i a8-a9:f>i aa-ab:d>i ac-ad:i>l ae-af:f>l b0-b1:d>l
	b2-b3:i>f b4-b5:l>f b6-b6:d>f b7-b8:i>d b9-ba:l>d bb-bb:f>d bc-bc:f>i bd-bd:d>l be-be:i>f bf-bf:l>d
	c0-c1:i>i c2-c4:l>l 100-101:f>i 102-103:d>i 104-105:f>l 106-107:d>l 1b-1b:iii>i 1b-1b:lli>l 1b-1b:ffi>f 1b-1b:ddi>d`

var (
	loads     = map[byte][]byte{'i': {0x28, 0x2c, 0x2d, 0x2e, 0x2f}, 'l': {0x29, 0x30, 0x31, 0x32, 0x33, 0x34, 0x35}}
	constants = []int64{0, 1, -1, 3, 31, 32, 63, 255, 4096, -4097, -1 << 16, math.MaxInt64, math.MinInt64}
)

func newCrowded(t testing.TB, seed uint64, live int, floats bool) *crowded {
	t.Helper()
	c := &crowded{Rand: rand.New(rand.NewPCG(seed, 0)), types: "il", live: live}
	c.word = func() []byte { return cat(i32c(-1), call(0)) }
	if floats {
		c.types = "ilfd"
	}
	for entry := range strings.FieldsSeq(numerics) {
		first, last, signature := 0, 0, ""
		if _, err := fmt.Sscanf(entry, "%x-%x:%s", &first, &last, &signature); err != nil {
			t.Fatal(err)
		}
		operands, result, _ := strings.Cut(signature, ">")
		for op := first; op <= last && (floats || !strings.ContainsAny(signature, "fd")); op++ {
			code := []byte{byte(op)}
			if op > 0xff {
				code = []byte{0xfc, byte(op)}
			}
			c.ops = append(c.ops, numeric{code, operands, result[0]})
		}
	}
	return c
}

// crowdedGame returns a game with the given number of locals of each type, whose expressions
// nest to the given depth.
func crowdedGame(t testing.TB, seed uint64, live, depth int, floats bool) []byte {
	t.Helper()
	c := newCrowded(t, seed, live, floats)
	return c.game(t, c.statements(depth))
}

// pairGames returns games that give the result of every instruction to each operand of every
// other, with a local and with 0 as the remaining operands. A compiler fuses such pairs.
func pairGames(t testing.TB) (games [][]byte) {
	t.Helper()
	c := newCrowded(t, 0, 4, true)
	var statements [][]byte
	for _, op := range c.ops {
		for at, kind := range []byte(op.operands) {
			for _, source := range c.sources(kind) {
				statements = append(statements, c.consume(op, at, source)...)
			}
		}
	}
	for _, index := range c.sources('i') { // of a br_table
		statements = append(statements, cat([]byte{0x02, 0x40, 0x02, 0x40}, index, []byte{0x0e, 2, 0, 1, 0, 0x0b}, c.keep('i', i32c(1)), []byte{0x0b}))
	}
	for chunk := range slices.Chunk(statements, 250) {
		games = append(games, c.game(t, cat(chunk...)))
	}
	return games
}

// guest returns a module with the locals, but no code.
func (c *crowded) guest() *guest {
	g := newGuest()
	if strings.Contains(c.types, "f") { // only modules that import WASI may use floats
		g.imports, g.nImports = cat(leb(3), g.imports[1:], str("wasi_snapshot_preview1"), str("sched_yield"), []byte{0, 0}), 3
	}
	g.manifest.MaxDraws, g.locals = 1000, leb(uint64(len(c.types)))
	for i := range c.types {
		g.locals = cat(g.locals, leb(uint64(c.live)), []byte{0x7f - byte(i)})
	}
	return g
}

// game runs the statements between filling the locals and showing them. One step in eight
// divides by zero.
func (c *crowded) game(t testing.TB, statements []byte) []byte {
	t.Helper()
	g := c.guest()
	trap := cat(c.get('i'), i32c(8), call(0), []byte{0x6f + byte(c.IntN(2)), 0x1a})
	g.play = cat(c.fill(), statements, trap, c.show())
	return g.build(t)
}

// sources returns an expression for each instruction that has a result of the type, and constants.
func (c *crowded) sources(kind byte) (list [][]byte) {
	for _, op := range c.ops {
		if op.result == kind {
			list = append(list, c.apply(op, -1))
		}
	}
	if loads[kind] == nil {
		return list
	}
	for _, load := range loads[kind] {
		list = append(list, c.access(nil, load))
	}
	for _, v := range constants {
		list = append(list, c.constant(kind, v))
	}
	return append(list, cat(c.get(kind), c.constant(kind, 3), []byte{opcodeFor(kind, 0x74, 0x86)})) // a << 3
}

// consume returns statements that apply op with source as one of its operands, unless that
// could trap.
func (c *crowded) consume(op numeric, at int, source []byte) (list [][]byte) {
	if truncates(op) || divides(op) && at == 1 {
		return nil
	}
	for _, zero := range []bool{false, true} {
		var code []byte
		zeroed := false
		for i, kind := range []byte(op.operands) {
			switch {
			case i == at:
				code = append(code, source...)
			case zero && loads[kind] != nil && !divides(op):
				code, zeroed = append(code, c.constant(kind, 0)...), true
			default:
				code = append(code, c.get(kind)...)
			}
		}
		if code = append(code, op.code...); zero && !zeroed {
			break
		}
		if op.code[0] >= 0x45 && op.code[0] <= 0x66 && (zero || loads[op.operands[0]] == nil || len(op.operands) == 1) {
			list = append(list, c.branch(code))
		} else {
			list = append(list, c.keep(op.result, code))
		}
	}
	return list
}

func (c *crowded) branch(condition []byte) []byte {
	return cat(condition, []byte{0x04, 0x40}, c.keep('i', i32c(1)), []byte{0x0b})
}

// local returns the index of a type's i-th local. Local 0 is the function's parameter.
func (c *crowded) local(kind byte, i int) []byte {
	return leb(uint64(1 + strings.IndexByte(c.types, kind)*c.live + i))
}

func (c *crowded) at(kind byte, i int) []byte { return cat([]byte{0x20}, c.local(kind, i)) }

func (c *crowded) set(kind byte, i int) []byte { return cat([]byte{0x21}, c.local(kind, i)) }

func (c *crowded) get(kind byte) []byte { return c.at(kind, c.IntN(c.live)) }

// draw returns an expression with a random value.
func (c *crowded) draw(kind byte) []byte {
	convert := map[byte][]byte{'l': cat([]byte{0xad, 0x42}, sleb(-0x61c8864680b583eb), []byte{0x7e}), 'f': {0xb2}, 'd': {0xb7}}
	return cat(c.word(), convert[kind])
}

// fill sets every local from a draw, and copies some to the memory that the game reads.
func (c *crowded) fill() (code []byte) {
	for _, kind := range []byte(c.types) {
		for i := range c.live {
			code = cat(code, c.draw(kind), c.set(kind, i))
		}
	}
	for i := range 3 {
		code = cat(code, i32c(int32(16384+8*i)), c.at('l', i), []byte{0x37, 0, 0})
	}
	return code
}

// statements applies every instruction once, and every division and remainder three times. Some
// statements are conditional or follow a call, and the whole list runs twice.
func (c *crowded) statements(depth int) (code []byte) {
	var list []numeric
	for _, op := range c.ops {
		if list = append(list, op); divides(op) {
			list = append(list, op, op)
		}
	}
	c.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	for _, op := range list {
		statement := c.keep(op.result, c.apply(op, depth))
		switch c.IntN(16) {
		case 0:
			statement = cat(c.value('i', depth), []byte{0x04, 0x40}, statement, []byte{0x0b})
		case 1, 2:
			statement = cat(statement, c.store())
		case 3, 4:
			statement = c.aroundCall(statement)
		}
		code = append(code, statement...)
	}
	// The parameter starts as 32, the length of the input.
	return cat([]byte{0x03, 0x40}, code, []byte{0x20, 0}, i32c(16), []byte{0x6b, 0x22, 0, 0x0d, 0, 0x0b})
}

// aroundCall puts a statement behind a call on one side of a branch, and changes a local on the
// other. The statement then reloads its operands, into the registers where the two sides meet.
func (c *crowded) aroundCall(statement []byte) []byte {
	kind := c.types[c.IntN(len(c.types))]
	sides := [][]byte{cat(c.draw(kind), c.set(kind, c.IntN(c.live))), cat(coin(), []byte{0x1a}, statement)}
	first := c.IntN(2)
	return cat(c.get('i'), i32c(1), []byte{0x71, 0x04, 0x40}, sides[first], []byte{0x05}, sides[1-first], []byte{0x0b})
}

// keep mixes a value into an integer local, so that no later statement can hide a wrong one.
func (c *crowded) keep(kind byte, value []byte) []byte {
	local := c.local(kind, c.IntN(c.live))
	if loads[kind] == nil && c.IntN(8) == 0 { // any more often, and all floats would become NaN
		value = cat(value, []byte{0x22}, local)
	}
	switch kind {
	case 'f':
		return c.keep('i', cat(value, []byte{0xbc}))
	case 'd':
		return c.keep('l', cat(value, []byte{0xbd}))
	}
	rotateAndAdd := []byte{opcodeFor(kind, 0x78, 0x8a), opcodeFor(kind, 0x6a, 0x7c)}
	return cat(value, []byte{0x20}, local, c.constant(kind, 7), rotateAndAdd, []byte{0x21}, local)
}

// opcodeFor chooses between the opcodes for the two integer types.
func opcodeFor(kind, i32, i64 byte) byte {
	if kind == 'i' {
		return i32
	}
	return i64
}

func divides(op numeric) bool {
	return op.code[0] >= 0x6d && op.code[0] <= 0x70 || op.code[0] >= 0x7f && op.code[0] <= 0x82
}

func truncates(op numeric) bool {
	return op.code[0] >= 0xa8 && op.code[0] <= 0xab || op.code[0] >= 0xae && op.code[0] <= 0xb1
}

// apply returns an expression that ends with op. It avoids the operands at which op traps.
func (c *crowded) apply(op numeric, depth int) (code []byte) {
	kind := op.operands[0]
	switch first := op.code[0]; {
	case first == 0x6d, first == 0x7f: // a local is hardly ever the lowest integer
		return cat(c.get(kind), c.divisor(kind), op.code)
	case divides(op):
		return cat(c.value(kind, depth), c.divisor(kind), op.code)
	case truncates(op):
		return cat(c.get('i'), i32c(0xfffff), []byte{0x71, map[byte]byte{'f': 0xb2, 'd': 0xb7}[kind]}, op.code)
	}
	for _, kind := range []byte(op.operands) {
		code = append(code, c.value(kind, depth)...)
	}
	return append(code, op.code...)
}

func (c *crowded) divisor(kind byte) []byte {
	if c.IntN(2) == 0 {
		return c.constant(kind, -1, 3, 46, -7, math.MinInt64)
	}
	return cat(c.get(kind), c.get(kind), []byte{opcodeFor(kind, 0x75, 0x87)}, c.constant(kind, 1), []byte{opcodeFor(kind, 0x72, 0x84)}) // a >> b | 1
}

// constant returns one of the values. For an i32, the limits of an i64 stand for its own.
func (c *crowded) constant(kind byte, values ...int64) []byte {
	v := values[c.IntN(len(values))]
	if kind == 'l' {
		return cat([]byte{0x42}, sleb(v))
	}
	return i32c(int32(max(math.MinInt32, min(v, math.MaxInt32))))
}

// value returns an expression, which is just a local if depth is negative.
func (c *crowded) value(kind byte, depth int) []byte {
	switch n := c.IntN(8); {
	case depth < 0:
	case n < 3 && depth > 0:
		for {
			if op := c.ops[c.IntN(len(c.ops))]; op.result == kind {
				return c.apply(op, depth-1)
			}
		}
	case n == 3 && loads[kind] != nil:
		return c.constant(kind, constants...)
	case n == 4 && loads[kind] != nil:
		return c.access(nil, loads[kind]...)
	}
	return c.get(kind)
}

func (c *crowded) store() []byte {
	if c.IntN(2) == 0 {
		return c.access(c.get('i'), 0x36, 0x3a, 0x3b)
	}
	return c.access(c.get('l'), 0x37, 0x3c, 0x3d, 0x3e)
}

// access loads or stores with one of the opcodes, within the bytes that fill has set.
func (c *crowded) access(value []byte, ops ...byte) []byte {
	return cat(c.get('i'), i32c(15), []byte{0x71}, value, []byte{ops[c.IntN(len(ops))], 0}, leb(16384))
}

// show closes the round with a presentation of eight bytes for each local.
func (c *crowded) show() (code []byte) {
	at := int32(32)
	for t, kind := range []byte(c.types) {
		for i := range c.live {
			code, at = cat(code, i32c(16384+at), c.at(kind, i), []byte{0x36 + byte(t), 0, 0}), at+8
		}
	}
	win := cat(i32c(16384), c.get('i'), i32c(511), []byte{0x71, 0x36, 0, 0})
	return cat(code, answer(0, 1, 0, 0, at-32), win, ret(at))
}
