package gamelogic_test

import (
	"bytes"
	"os"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
)

// After -update, the error of any NewHost has the new value of selfTestDigest.
func TestSelfTest_Game(t *testing.T) {
	c := newCrowded(t, 1, 8, true)
	var faults []byte
	for _, known := range knownFaults {
		faults = cat(faults, known.statement(c), c.keep('l', c.at('l', 2)), c.keep('d', c.at('d', 3)))
	}
	want := c.game(t, cat(faults, c.statements(0)))
	if *update {
		if err := os.WriteFile("selftest.wasm", want, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile("selftest.wasm"); err != nil || !bytes.Equal(got, want) {
		t.Errorf("selftest.wasm is not the generated game (%v): go test ./gamelogic -run SelfTest_Game -update", err)
	}
}

func TestHost_Interprets(t *testing.T) {
	for _, want := range []bool{false, true} {
		h := hostOf(t, gamelogic.HostConfig{Interpreter: want}, nil)
		defer h.Close()
		if h.Interprets() != want {
			t.Errorf("Interprets is %t with Interpreter set to %t", !want, want)
		}
	}
}

func BenchmarkSelfTest(b *testing.B) {
	for b.Loop() {
		if _, err := gamelogic.SelfTest(false); err != nil {
			b.Fatal(err)
		}
	}
}
