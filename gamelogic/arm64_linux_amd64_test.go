package gamelogic_test

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/testkit/binaries"
	"github.com/edgereel/edgereel/testkit/inputs"
	"github.com/edgereel/edgereel/testkit/tier"
)

const playSteps = "./testdata/playsteps"

// Every step has the same outcome, fuel and trap on an emulated arm64 CPU, on this one, and in
// the interpreter.
func TestARM64_SameSteps(t *testing.T) {
	tier.CI(t)
	arm64, amd64 := binaries.ARM64(t, playSteps), binaries.Build(t, "amd64", playSteps)
	kits := []string{"../sdk/assemblyscript/example/example.wasm", "../sdk/c/example/example.wasm", "../sdk/rust/example/example.wasm", "testdata/six-reels/six-reels.wasm"}
	goKit := []string{"../sdk/go/example/example.wasm"} // takes the longest to compile
	inputs.Files(t, slices.Concat(kits, goKit)...)
	dir := t.TempDir()
	var reference, generated, pairs []string
	for _, g := range games.All() {
		reference = append(reference, saveModule(t, dir, g.ID, g.Wasm))
	}
	for seed := range tier.Size(16, 400) {
		generated = append(generated, saveModule(t, dir, fmt.Sprint("seed-", seed), crowdedGame(t, uint64(seed), 6+seed*5%31, seed%3, seed%4 == 3)))
	}
	for i, wasm := range pairGames(t) {
		pairs = append(pairs, saveModule(t, dir, fmt.Sprint("pairs-", i), wasm))
	}
	for _, group := range []struct {
		name    string
		rounds  int
		modules []string
	}{
		{"Go kit", 100, goKit},
		{"pairs of instructions", tier.Size(8, 100), pairs},
		{"other kits", 500, kits},
		{"reference games", 200, reference},
		{"many live values", 40, generated},
	} {
		t.Run(group.name, func(t *testing.T) {
			t.Parallel()
			args := append([]string{"-rounds", fmt.Sprint(group.rounds)}, group.modules...)
			want := stepsOf(t, amd64, args)
			compareSteps(t, "arm64", stepsOf(t, arm64, args), want)
			// Both compilers share code, so they can be wrong in the same way.
			compareSteps(t, "the interpreter", stepsOf(t, amd64, append([]string{"-interpreter"}, args...)), want)
			settled := slices.DeleteFunc(want, func(step string) bool { return !strings.Contains(step, " incident= ") })
			if len(settled) < len(group.modules)*group.rounds*3/4 {
				t.Errorf("only %d steps have no incident", len(settled))
			}
		})
	}
}

// compareSteps reports the first step of each module that differs from that on amd64.
func compareSteps(t *testing.T, other string, got, want []string) {
	t.Helper()
	reported := ""
	for i := range min(len(got), len(want)) {
		if module, _, _ := strings.Cut(want[i], " "); got[i] != want[i] && module != reported {
			reported = module
			t.Errorf("a step differs:\n%s: %samd64: %s", other, got[i], want[i])
		}
	}
	if len(got) != len(want) {
		t.Errorf("%s plays %d steps, and amd64 %d", other, len(got), len(want))
	}
}

func stepsOf(t *testing.T, program string, args []string) []string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v", program, err)
	}
	return slices.Collect(strings.Lines(string(out)))
}
