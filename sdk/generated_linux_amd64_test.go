package sdk_test

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/binaries"
	"github.com/edgereel/edgereel/testkit/inputs"
	"github.com/edgereel/edgereel/testkit/tier"
)

const playSteps = "../gamelogic/testdata/playsteps"

// compileGenerated builds the games of the first n seeds. They take turns among the oldest and newest
// compiler of each language, and among the levels of optimization.
func compileGenerated(t *testing.T, n int) []string {
	t.Helper()
	inputs.Files(t, "c")
	compilers := []string{program(t, "c", "clang-14", "clang"), newestClang(t), program(t, "rust", "/usr/bin/rustc"), newestRustc(t)}
	dir, modules := t.TempDir(), make([]string, n)
	compiled := t.Run("compile", func(t *testing.T) {
		for seed := range n {
			t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
				t.Parallel()
				compiler, level := compilers[seed%len(compilers)], []string{"2", "s", "3", "1"}[seed/len(compilers)%4]
				rust, base := strings.HasSuffix(compiler, "rustc"), filepath.Join(dir, fmt.Sprint("seed_", seed))
				source, flags := base+".c", []string{
					"--target=wasm32", "-std=gnu11", "-w", "-O" + level, "-nostdlib", "-ffreestanding", "-mbulk-memory", "-Ic",
					"-Wl,--no-entry", "-Wl,-z,stack-size=16384", "-Wl,--stack-first", "-Wl,--strip-all",
				}
				if rust {
					source, flags = base+".rs", []string{
						"--edition=2021", "--target=wasm32-unknown-unknown", "--crate-type=cdylib", "-Copt-level=" + level,
						"-Cpanic=abort", "-Ccodegen-units=1", "-Cstrip=symbols", "-Clink-arg=-zstack-size=16384",
					}
				}
				if err := os.WriteFile(source, []byte(generateGame(uint64(seed), rust)), 0o600); err != nil {
					t.Fatal(err)
				}
				modules[seed] = base + ".wasm"
				run(t, ".", nil, compiler, append(flags, "-o", modules[seed], source)...)
			})
		}
	})
	if !compiled {
		t.FailNow()
	}
	return modules
}

// Games that real compilers built have the same outcome and fuel on every processor as in the interpreter.
func TestGeneratedGames_SameOnEveryProcessor(t *testing.T) {
	tier.CI(t)
	const rounds = 200
	games := tier.Size(8, 400)
	args := append([]string{"-rounds", fmt.Sprint(rounds)}, compileGenerated(t, games)...)
	play := func(program string, flags ...string) []string {
		return slices.Collect(strings.Lines(run(t, ".", nil, program, append(flags, args...)...)))
	}
	amd64 := binaries.Build(t, "amd64", playSteps)
	want := play(amd64, "-interpreter")
	if settled := strings.Count(strings.Join(want, ""), " incident= "); settled != games*rounds {
		t.Fatalf("%d steps have no incident, want %d", settled, games*rounds)
	}
	// differences returns the first step of each game that differs from the interpreter's.
	differences := func(got []string) (list []string) {
		if len(got) != len(want) {
			t.Fatalf("%d steps were played, want %d", len(got), len(want))
		}
		for i := 0; i < len(want); i++ {
			if got[i] != want[i] {
				list = append(list, "got  "+got[i]+"want "+want[i])
				i += rounds - 1 - i%rounds
			}
		}
		return list
	}
	for processor, program := range map[string]string{"amd64": amd64, "arm64": binaries.ARM64(t, playSteps), "old amd64": binaries.OldAMD64(t, playSteps)} {
		for _, difference := range differences(play(program)) {
			t.Errorf("a step differs on %s:\n%s", processor, difference)
		}
	}
	wrong := len(differences(play(amd64, "-ignore", fmt.Sprint(uint(math.MaxUint)))))
	t.Logf("%d of %d games are wrong on amd64 without the workarounds", wrong, games)
	if wrong < games/100 {
		t.Error("the games no longer show the engine's known faults")
	}
}
