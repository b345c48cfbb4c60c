package gamelogic_test

import (
	"os"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/testkit/tier"
)

// checkRestores plays seeded steps in each mode, and compares the whole instance with its
// snapshot after every call. It returns the number of calls that failed.
func checkRestores(t *testing.T, name string, wasm []byte, steps int) (failed int) {
	t.Helper()
	m := load(t, wasm)
	sim, err := m.NewSimulator(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer sim.Close()
	stream, manifest := gamelogic.NewStream([32]byte{5}, m.Digest(), 0), m.Manifest()
	for _, mode := range manifest.Modes {
		opening := gamelogic.Step{Mode: mode.Name, Action: manifest.Actions[0].Name, StakeMinor: 100 * manifest.WholeStakeMinor()}
		st := opening
		for i := range steps {
			st.Draws = stream.Step()
			out, err := sim.Play(st)
			restored := sim.Restored()
			if err == nil && !out.Closed {
				st.State, st.WonMinor = out.State, st.WonMinor+out.WinMinor
				st.Action, st.Choice, err = sim.Advise(st, out.NextActions)
			}
			if !restored || !sim.Restored() {
				t.Fatalf("%s, mode %s: step %d left data behind", name, mode.Name, i)
			}
			if err != nil {
				failed++
			}
			if err != nil || out.Closed {
				st = opening
			}
		}
	}
	return failed
}

func TestLong_RestoreGamesAndKits(t *testing.T) {
	modules := map[string][]byte{}
	for _, g := range games.All() {
		modules[g.ID] = g.Wasm
	}
	kits := []string{"assemblyscript", "c", "rust"}
	for _, kit := range tier.Size(kits, append(kits, "go")) { // Go takes seconds to compile
		var err error
		if modules[kit], err = os.ReadFile("../sdk/" + kit + "/example/example.wasm"); err != nil {
			t.Fatal(err)
		}
	}
	for name, wasm := range modules {
		if failed := checkRestores(t, name, wasm, tier.Size(300, 5000)); failed > 0 {
			t.Errorf("%s: %d steps failed", name, failed)
		}
	}
}

func TestRestore_HostileModules(t *testing.T) {
	failed := 0
	for _, a := range corpus(t) {
		if a.Refused == "" {
			failed += checkRestores(t, a.Name, a.wasm, 2)
		}
	}
	if failed < 50 {
		t.Errorf("only %d steps failed, so traps were hardly tested", failed)
	}
}

// Each host function writes to a place that the module itself never writes.
func TestRestore_HostWrites(t *testing.T) {
	const randomGet, fdWrite, clockTimeGet, drawMany = 0, 2, 3, 5
	g := newGuest(set32(100, 1<<30), set32(104, 1<<30),
		i32c(70_000), i32c(1024), dropped(call(randomGet)),
		i32c(1), i32c(16384+100), i32c(1), i32c(80_000), dropped(call(fdWrite)),
		i32c(0), []byte{0x42, 0}, i32c(90_000), dropped(call(clockTimeGet)),
		i32c(16384+100), i32c(100_000), i32c(2), call(drawMany),
		set32(32+gamelogic.MaxState-4, -1), answer(0, 0, 1<<1, gamelogic.MaxState, 0), ret(32+gamelogic.MaxState)).system()
	g.manifest.MaxState = gamelogic.MaxState
	if failed := checkRestores(t, "host writes", g.build(t), 3); failed > 0 {
		t.Errorf("%d steps failed", failed)
	}
}
