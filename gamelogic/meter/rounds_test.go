package meter

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/tetratelabs/wazero"

	"github.com/edgereel/edgereel/testkit/tier"
)

// countingRounds gives a module with a loop of few rounds, which the code around it pays for.
// Behind each block in the loop there is a small piece of code.
func countingRounds(rounds, nops, nest, tail int) []byte {
	body := cat(bytes.Repeat([]byte{0x02, 0x40}, nest), bytes.Repeat([]byte{0x01}, nops))
	for range nest {
		body = cat(body, []byte{0x0b}, bytes.Repeat([]byte{0x01}, tail))
	}
	loop := cat(i32c(0), []byte{0x21, 1, 0x03, 0x40, 0x20, 1}, i32c(int64(rounds)), []byte{0x48, 0x04, 0x40}, body,
		[]byte{0x20, 1, 0x41, 1, 0x6a, 0x21, 1, 0x0c, 1, 0x0b, 0x0b})
	return assembleHiding(3, code(i32c(1), []byte{0x10, 3}), code(loop, i32c(2)), code(i32c(3)), code(loop, i32c(4)), code(i32c(5)), code(i32c(6)))
}

// lost is by how much calls of a module may do more than they paid for.
func lost(t *testing.T, wasm []byte, limits Limits) (lost int64, version int) {
	t.Helper()
	metered, report, err := Rewrite(wasm, limits)
	if err != nil {
		t.Fatal(err)
	}
	paid := run(t, wazero.NewRuntimeConfigInterpreter(), metered, 2).spent
	ran := run(t, wazero.NewRuntimeConfigInterpreter(), counted(t, wasm), 2).count
	for i := range ran {
		lost = max(lost, int64(ran[i])-paid[i])
	}
	return lost, report.Version
}

// Loops that the code around them pays for pay for all that runs in them. Version 2 did
// not, and still gives what it gave: rounds that began under it end under it.
func TestRewrite_SmallScopesInRounds(t *testing.T) {
	r := rand.New(rand.NewPCG(2, 3))
	short, other := 0, 0
	for i := range tier.Small(60, 300) {
		limits := DefaultLimits()
		rounds, nops := 1+r.IntN(4), 150+r.IntN(150)
		if i%2 == 1 {
			limits = RuntimeLimits()
			rounds, nops = 1+r.IntN(10), 10+r.IntN(80)
		}
		wasm := countingRounds(rounds, nops, r.IntN(20), r.IntN(20))
		n, version := lost(t, wasm, limits)
		if n > 0 {
			t.Fatalf("module %d runs instructions of weight %d that it does not pay for", i, n)
		}
		limits.Version = 2
		if n, v := lost(t, wasm, limits); v != 2 || n > 0 && version != 3 {
			t.Fatalf("module %d loses %d under version %d, and is of version %d", i, n, v, version)
		} else if n > 0 {
			short++
		}
		if version == 3 {
			other++
		}
	}
	if short == 0 || other == 300 {
		t.Errorf("version 2 lost payments of %d modules, %d are others now", short, other)
	}
	t.Logf("version 2 lost payments of %d modules, %d are others now", short, other)
}

func TestRewrite_UnknownVersion(t *testing.T) {
	for _, v := range []int{-1, 1, Version + 1} {
		limits := DefaultLimits()
		limits.Version = v
		if _, _, err := Rewrite(countingRounds(1, 1, 1, 1), limits); err == nil {
			t.Errorf("version %d is taken", v)
		}
	}
}
