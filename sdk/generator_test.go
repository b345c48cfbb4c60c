package sdk_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// spelling is a format string in C and in Rust.
type spelling struct{ c, rust string }

// valueKinds has a letter for each type of variable.
const valueKinds = "ilfd"

var (
	typeNames = map[byte]spelling{'i': {"uint32_t", "u32"}, 'l': {"uint64_t", "u64"}, 'f': {"float", "f32"}, 'd': {"double", "f64"}}
	literals  = map[byte][]spelling{
		'i': {{"0u", "0u32"}, {"1u", "1u32"}, {"7u", "7u32"}, {"46u", "46u32"}, {"0x80000000u", "0x80000000u32"}},
		'l': {{"0ull", "0u64"}, {"100ull", "100u64"}, {"0x9e3779b97f4a7c15ull", "0x9e3779b97f4a7c15u64"}},
		'f': {{"0.0f", "0.0f32"}, {"1.5f", "1.5f32"}, {"(-0.1f)", "(-0.1f32)"}, {"25.0f", "25.0f32"}},
		'd': {{"0.0", "0.0f64"}, {"2.0", "2.0f64"}, {"(-0.3)", "(-0.3f64)"}, {"500.0", "500.0f64"}},
	}
)

// operations lists the result, the operands and the spellings of each operation. The kind b is a
// condition. A row with N stands for one of each integer kind, with R for each float kind, and with
// A for all four. In the spellings, T is then the type, S its signed variant, and F the suffix of
// C's functions for it. Nothing traps.
const operations = `
N NN  # (%s + %s)                               # %s.wrapping_add(%s)
N NN  # (%s - %s)                               # %s.wrapping_sub(%s)
N NN  # (%s * %s)                               # %s.wrapping_mul(%s)
N NN  # (%s / (%s | 1))                         # (%s / (%s | 1))
N NN  # (%s %% (%s | 1))                        # (%s %% (%s | 1))
N NN  # (T)((S)%s / (S)(%s >> 9 | 1))           # (((%s as S) / ((%s >> 9 | 1) as S)) as T)
N NN  # (T)((S)%s %% (S)(%s >> 9 | 1))          # (((%s as S) %% ((%s >> 9 | 1) as S)) as T)
N NN  # (%s & %s)                               # (%s & %s)
N NN  # (%s | %s)                               # (%s | %s)
N NN  # (%s ^ %s)                               # (%s ^ %s)
N Ni  # (%s << (%s & 31))                       # %s.wrapping_shl(%s)
N Ni  # (%s >> (%s & 31))                       # %s.wrapping_shr(%s)
N Ni  # (T)((S)%s >> (%s & 31))                 # ((%s as S).wrapping_shr(%s) as T)
N N   # (T)(int8_t)%s                           # (%s as i8 as T)
N i   # (T)bytes[%s & 15]                       # (unsafe { BYTES[(%s & 15) as usize] } as T)
N i   # (T)edgereel_draw(%s %% 9 + 1)           # (draw(%s %% 9 + 1) as T)
N d   # (T)(S)%s                                # (%s as S as T)
N f   # (T)%s                                   # (%s as T)
i ii  # __builtin_rotateleft32(%s, %s)          # %s.rotate_left(%s)
l ll  # __builtin_rotateright64(%s, %s)         # %s.rotate_right(%s as u32)
i i   # (uint32_t)__builtin_popcount(%s)        # %s.count_ones()
i l   # (uint32_t)__builtin_popcountll(%s)      # %s.count_ones()
i i   # leading_zeros(%s)                       # %s.leading_zeros()
i l   # trailing_zeros(%s)                      # %s.trailing_zeros()
i l   # (uint32_t)%s                            # (%s as u32)
l i   # (uint64_t)(int32_t)%s                   # (%s as i32 as u64)
l i   # (uint64_t)%s                            # (%s as u64)
i b   # (uint32_t)%s                            # (%s as u32)
R RR  # (%s + %s)                               # (%s + %s)
R RR  # (%s - %s)                               # (%s - %s)
R RR  # (%s * %s)                               # (%s * %s)
R RR  # (%s / (__builtin_fabsF(%s) + 1))        # (%s / (%s.abs() + 1.0))
R R   # (-%s)                                   # (-%s)
R R   # __builtin_sqrtF(__builtin_fabsF(%s))    # %s.abs().sqrt()
R R   # __builtin_floorF(%s)                    # %s.floor()
R R   # __builtin_ceilF(%s)                     # %s.ceil()
R R   # __builtin_rintF(%s)                     # %s.trunc()
R RR  # __builtin_copysignF(%s, %s)             # %s.copysign(%s)
f ff  # __builtin_wasm_min_f32(%s, %s)          # %s.min(%s)
d dd  # __builtin_wasm_max_f64(%s, %s)          # %s.max(%s)
R i   # (T)%s                                   # (%s as T)
R l   # (T)%s                                   # (%s as T)
R i   # (T)(int32_t)%s                          # (%s as i32 as T)
R l   # (T)(int64_t)%s                          # (%s as i64 as T)
f d   # (float)%s                               # (%s as f32)
d f   # (double)%s                              # (%s as f64)
A bAA # (%s ? %s : %s)                          # (if %s { %s } else { %s })
A AA  # (edgereel_draw(3) ? %s : %s)            # (if draw(3) != 0 { %s } else { %s })
b AA  # (%s < %s)                               # (%s < %s)
b AA  # (%s >= %s)                              # (%s >= %s)
b NN  # ((S)%s > (S)%s)                         # ((%s as S) > (%s as S))
b NN  # ((S)(%s & %s) > 0)                      # (((%s & %s) as S) > 0)
b N   # (%s %% 3 == 0)                          # (%s %% 3 == 0)
b RR  # (%s != %s)                              # (%s != %s)
b bb  # (%s && %s)                              # (%s && %s)`

type operation struct{ operands, format string }

// generator writes the source of a game, which computes with many variables, branches, loops and
// calls, and shows a hash of every variable.
type generator struct {
	*rand.Rand
	rust       bool
	operations map[byte][]operation // by result
	live       int                  // variables of each kind in the current function
}

func generateGame(seed uint64, rust bool) string {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), rust: rust, operations: map[byte][]operation{}}
	for row := range strings.Lines(strings.TrimSpace(operations)) {
		g.addOperations(strings.Split(row, "#"))
	}
	source := g.say(spelling{cPrelude, rustPrelude}, generatedManifest)
	for i, kind := range []byte(valueKinds) {
		source += g.helper(fmt.Sprint("helper", i), kind)
	}
	// Few variables stay in registers across branches, and many are spilled.
	g.live = []int{1, 2, 3, 5, 9, 18}[g.IntN(6)]
	var fill, show string
	for _, kind := range []byte(valueKinds) {
		for i := range g.live {
			name := fmt.Sprintf("%c%d", kind, i)
			fill += g.say(spelling{"%s %s = %s;\n", "let mut %[2]s: %[1]s = %[3]s;\n"}, g.say(typeNames[kind]), name, fmt.Sprintf("random_%c()", kind))
			show += fmt.Sprintf("mix_%c(%s);\n", kind, name)
		}
	}
	return source + g.say(spelling{cPlay, rustPlay}, fill+g.statements(8+g.IntN(16), 2)+show)
}

func (g *generator) addOperations(columns []string) {
	format, kinds := strings.TrimSpace(columns[1]), "-"
	if g.rust {
		format = strings.TrimSpace(columns[2])
	}
	for letter, each := range map[string]string{"N": "il", "R": "fd", "A": valueKinds} {
		if strings.Contains(columns[0], letter) {
			kinds = each
		}
	}
	for _, kind := range []byte(kinds) {
		result, operands, _ := strings.Cut(strings.NewReplacer("N", string(kind), "R", string(kind), "A", string(kind)).Replace(columns[0]), " ")
		name := g.say(typeNames[kind])
		signed := strings.NewReplacer("uint", "int", "u", "i").Replace(name)
		suffix := map[byte]string{'f': "f"}[kind]
		typed := strings.NewReplacer("F(", suffix+"(", "(T)", "("+name+")", "as T", "as "+name, "(S)", "("+signed+")", "as S", "as "+signed).Replace(format)
		g.operations[result[0]] = append(g.operations[result[0]], operation{strings.TrimSpace(operands), typed})
	}
}

func (g *generator) say(s spelling, args ...any) string {
	if g.rust {
		return fmt.Sprintf(s.rust, args...)
	}
	return fmt.Sprintf(s.c, args...)
}

// helper writes a function that is not inlined, and makes its call an operation. Some have more
// parameters than there are registers for them.
func (g *generator) helper(name string, result byte) string {
	g.live = []int{1, 1, 2, 5}[g.IntN(4)]
	var parameters []string
	for i := range g.live {
		for _, kind := range []byte(valueKinds) {
			parameters = append(parameters, g.say(spelling{"%s %c%d", "mut %[2]c%[3]d: %[1]s"}, g.say(typeNames[kind]), kind, i))
		}
	}
	source := g.say(spelling{"EDGEREEL_SHARED %s %s(%s) {\n%sreturn %s;\n}\n", "#[inline(never)]\nfn %[2]s(%[3]s) -> %[1]s {\n%[4]sreturn %[5]s;\n}\n"},
		g.say(typeNames[result]), name, strings.Join(parameters, ", "), g.statements(2, 0), g.value(result, 1))
	call := operation{strings.Repeat(valueKinds, g.live), name + "(%s" + strings.Repeat(", %s", len(parameters)-1) + ")"}
	g.operations[result] = append(g.operations[result], call, call)
	return source
}

func (g *generator) kind() byte { return valueKinds[g.IntN(len(valueKinds))] }

func (g *generator) variable(kind byte) string { return fmt.Sprintf("%c%d", kind, g.IntN(g.live)) }

// value returns an expression with at most the given depth of operations, not counting conditions.
func (g *generator) value(kind byte, depth int) string {
	if kind != 'b' && (depth <= 0 || g.IntN(5) == 0) {
		if g.IntN(5) == 0 {
			return g.say(literals[kind][g.IntN(len(literals[kind]))])
		}
		return g.variable(kind)
	}
	op := g.operations[kind][g.IntN(len(g.operations[kind]))]
	var operands []any
	for _, operand := range []byte(op.operands) {
		operands = append(operands, g.value(operand, min(depth-1, 4/len(op.operands))))
	}
	return fmt.Sprintf(op.format, operands...)
}

func (g *generator) statements(n, depth int) (source string) {
	for range n {
		source += g.statement(depth)
	}
	return source
}

func (g *generator) statement(depth int) string {
	kind, block := g.kind(), func() string { return g.statements(1+g.IntN(3), depth-1) }
	switch n := g.IntN(16); {
	case n == 0:
		return fmt.Sprintf("mix_%c(%s);\n", kind, g.value(kind, 2))
	case n == 1:
		return g.say(spelling{"bytes[%s & 15] = (int8_t)%s;\n", "unsafe { BYTES[(%s & 15) as usize] = %s as i8 };\n"}, g.variable('i'), g.value('i', 1))
	case n < 4:
		return fmt.Sprintf("%s = %s;\n", g.variable(kind), g.say(spelling{"edgereel_draw(3) ? %s : %s", "if draw(3) != 0 { %s } else { %s }"}, g.value(kind, 0), g.value(kind, 0)))
	case n < 10 || depth == 0:
		return fmt.Sprintf("%s = %s;\n", g.variable(kind), g.value(kind, 1+g.IntN(3)))
	case n < 12:
		return fmt.Sprintf("if (%s) {\n%s} else {\n%s}\n", g.value('b', 1), block(), block())
	case n < 14:
		return g.say(spelling{"if (edgereel_draw(2)) {\n%s} else {\n%s}\n", "if draw(2) != 0 {\n%s} else {\n%s}\n"}, block(), block())
	case n == 14:
		return g.say(spelling{"for (uint32_t n = edgereel_draw(4); n > 0; n--) {\n%s}\n", "for _ in 0..draw(4) {\n%s}\n"}, block())
	}
	return g.say(spelling{
		"switch (%s & 3) {\ncase 0:\n%sbreak;\ncase 1:\n%sbreak;\ncase 2:\n%s}\n",
		"match %s & 3 {\n0 => {\n%s}\n1 => {\n%s}\n2 => {\n%s}\n_ => {}\n}\n",
	}, g.variable('i'), block(), block(), block())
}

const generatedManifest = `{"manifest":1,"id":"generated","version":"1.0.0","name":"Generated","max_draws":1000,"max_state":0,"stake_multiple_minor":1,` +
	`"modes":[{"id":0,"name":"base","cost_x100":100,"rtp":"0.5","hit_frequency":"0.5","max_win_x":1}],"actions":[{"id":1,"name":"spin"}]}`

// Both languages import a WASI function, because only such modules may use floats.
const cPrelude = `#include "edgereel.h"
static uint32_t leading_zeros(uint32_t x) { return x ? __builtin_clz(x) : 32; }
static uint32_t trailing_zeros(uint64_t x) { return x ? __builtin_ctzll(x) : 64; }
__attribute__((import_module("wasi_snapshot_preview1"), import_name("sched_yield"))) int sched_yield(void);
static int8_t bytes[16] = {1, -2, 3, -4, 50, -60, 70, -128, 127};
static uint64_t hash;
static void mix_l(uint64_t x) { hash = __builtin_rotateleft64(hash + x, 29) * 0x9e3779b97f4a7c15; }
static void mix_i(uint32_t x) { mix_l(x); }
static void mix_f(float x) { mix_l(__builtin_bit_cast(uint32_t, x)); }
static void mix_d(double x) { mix_l(__builtin_bit_cast(uint64_t, x)); }
static uint32_t random_i(void) { return edgereel_draw(-1); }
static uint64_t random_l(void) { return random_i() * 0x9e3779b97f4a7c15; }
static float random_f(void) { return edgereel_draw(1000) * 0.1f - 30; }
static double random_d(void) { return edgereel_draw(1000) * 2.5 - 700; }
const char *game_manifest(void) { return %q; }
`

const cPlay = `int32_t game_play(const edgereel_input *in, edgereel_output *out) {
sched_yield();
%sedgereel_number(out, hash);
return edgereel_close(out, hash >> 63);
}
`

// The Rust games use the standard library for its float functions, and so cannot use the kit.
const rustPrelude = `#![allow(warnings)]
#[link(wasm_import_module = "edgereel")]
extern "C" { #[link_name = "draw"] fn host_draw(bound: u32) -> u32; }
#[link(wasm_import_module = "wasi_snapshot_preview1")]
extern "C" { fn sched_yield() -> i32; }
static mut BLOCK: [u64; 8192] = [0; 8192];
static mut BYTES: [i8; 16] = [1, -2, 3, -4, 50, -60, 70, -128, 127, 0, 0, 0, 0, 0, 0, 0];
static mut HASH: u64 = 0;
const OUTPUT: usize = 2048;
fn draw(bound: u32) -> u32 { unsafe { host_draw(bound) } }
fn mix_l(x: u64) { unsafe { HASH = HASH.wrapping_add(x).rotate_left(29).wrapping_mul(0x9e3779b97f4a7c15) } }
fn mix_i(x: u32) { mix_l(x as u64) }
fn mix_f(x: f32) { mix_i(x.to_bits()) }
fn mix_d(x: f64) { mix_l(x.to_bits()) }
fn random_i() -> u32 { draw(u32::MAX) }
fn random_l() -> u64 { (random_i() as u64).wrapping_mul(0x9e3779b97f4a7c15) }
fn random_f() -> f32 { draw(1000) as f32 * 0.1 - 30.0 }
fn random_d() -> f64 { draw(1000) as f64 * 2.5 - 700.0 }
#[no_mangle] extern "C" fn edgereel_abi_1() -> i32 { 0 }
#[no_mangle] unsafe extern "C" fn edgereel_io() -> *mut u64 { BLOCK.as_mut_ptr() }
#[no_mangle] unsafe extern "C" fn edgereel_manifest() -> usize {
let text = %q;
std::ptr::copy(text.as_ptr(), edgereel_io().add(OUTPUT).cast(), text.len());
text.len()
}
`

const rustPlay = `#[no_mangle] unsafe extern "C" fn edgereel_play(_: i32) -> i32 {
sched_yield();
%sconst CLOSED: u64 = 1;
const PRESENTATION_LENGTH: u64 = 8 << 32;
BLOCK[OUTPUT..OUTPUT + 5].copy_from_slice(&[HASH >> 63, CLOSED, PRESENTATION_LENGTH, 0, HASH]);
40
}
`
