package studio

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/tune"
	"github.com/edgereel/edgereel/testkit/tier"
)

// writeWheel makes testdata/wheel.rs a project's game, after it has replaced pairs of old and new text.
func writeWheel(t *testing.T, dir string, replacements ...string) {
	t.Helper()
	source := readProjectFile(t, "testdata", "wheel.rs")
	writeProjectFile(t, dir, "src/lib.rs", strings.NewReplacer(replacements...).Replace(source))
}

func readProjectFile(t *testing.T, dir, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func runGit(t *testing.T, dir string, args ...string) string {
	t.Helper()
	identity := []string{
		"-C", dir, "-c", "user.name=studio", "-c", "user.email=studio@example.com", "-c", "commit.gpgsign=false",
	}
	out, err := exec.CommandContext(t.Context(), "git", append(identity, args...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("git %q: %v\n%s", args, err, out)
	}
	return string(out)
}

// wheelOdds returns the probability of each entry of the wheel.
func wheelOdds(weights map[string][]uint32) (odds []float64) {
	total := 0.0
	for _, weight := range weights["wheel"] {
		total += float64(weight)
	}
	for _, weight := range weights["wheel"] {
		odds = append(odds, float64(weight)/total)
	}
	return odds
}

func TestTune_MeasuresTheGameThatItBuilds(t *testing.T) {
	tier.CI(t)
	dir := newProject(t, "rust")
	writeProjectFile(t, dir, "targets.yaml", "variants: {93: {rtp: 93%}}")
	command := Tune{Dir: dir, Margin: 0.02, Seed: 1}
	buildOrSkip(t, &Build{Dir: dir})

	const inModule = `cfg!(target_arch = "wasm32")`
	for _, c := range []struct {
		name         string
		replacements []string
		want         []string
	}{
		{
			"a prize that depends on the width of usize",
			[]string{"(700,", "(100 * core::mem::size_of::<usize>() as i64,"},
			[]string{
				"step 1 ", "the module wins 400 and", "the native build wins 800 and",
				"source.wasm", "--repeat base,100,spin:",
			},
		},
		{
			"the prize of a bonus that is too rare for the first rounds",
			[]string{"    2000", "if " + inModule + " { 1500 } else { 2000 }", "(0, 55000)", "(0, 500000)"},
			[]string{"step 2 ", "the module wins 1500 and", "the native build wins 2000 and"},
		},
		{
			"a win that only the enumeration finds",
			[]string{
				"let win = weighted(&WHEEL, draws);",
				"let win = match draws.draw(100_000) { 0 if " + inModule + " => 500_000, " +
					"n => 100 * (n < 93_000) as i64 };",
				`"max_win_x":20`, `"max_win_x":5000`,
				"static WHEEL", "pub static WHEEL", "{weighted, Tunable}", "Tunable",
			},
			[]string{"misses the target 0.93"},
		},
	} {
		t.Run("refuses "+c.name, func(t *testing.T) {
			writeWheel(t, dir, c.replacements...)
			_, err := runTune(t, command)
			for _, want := range append(c.want, "nothing was written") {
				if err == nil || !strings.Contains(err.Error(), want) {
					t.Errorf("%v, want %q", err, want)
				}
			}
			if _, err := os.Stat(filepath.Join(dir, "variants")); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("something was written: %v", err)
			}
		})
	}

	t.Run("follows the lock file, the profile and the flags", func(t *testing.T) {
		t.Setenv("CARGO_HOME", t.TempDir())
		library := t.TempDir()
		publish := func(pay int) {
			writeProjectFile(t, library, "lib.rs", fmt.Sprintf("#![no_std]\npub const PAY: i64 = %d;\n", pay))
			runGit(t, library, "add", ".")
			runGit(t, library, "commit", "-m", "Change the pay")
		}
		runGit(t, library, "init")
		writeProjectFile(t, library, "Cargo.toml",
			"[package]\nname = \"pays\"\nversion = \"0.1.0\"\n[lib]\npath = \"lib.rs\"\n")
		publish(500)
		dependency := fmt.Sprintf("debug-assertions = true\n[dependencies.pays]\ngit = %q\n",
			"file://"+filepath.ToSlash(library))
		writeProjectFile(t, dir, "Cargo.toml", readProjectFile(t, dir, "Cargo.toml")+dependency)
		config := readProjectFile(t, dir, ".cargo/config.toml")
		writeProjectFile(t, dir, ".cargo/config.toml",
			strings.ReplaceAll(config, "rustflags = [", `rustflags = ["--cfg", "rich", `))
		writeWheel(t, dir, "(700,", "(pays::PAY + 100 * cfg!(rich) as i64 + 200 * cfg!(debug_assertions) as i64,")
		buildOrSkip(t, &Build{Dir: dir})
		publish(900)

		r, err := runTune(t, Tune{Dir: dir, Margin: 0.002, Seed: 1})
		if err != nil {
			t.Fatal(err)
		}
		odds := wheelOdds(weightsOf(t, r.Variants[0]))
		if rtp := 2*odds[1] + 8*odds[2] + 20*odds[3]; math.Abs(rtp-0.93) > 0.002 {
			t.Errorf("the variant returns %f", rtp)
		}
	})
}

// A replicate's even draws nearly always have the same number of such bonuses, so the replicates often agree.
func TestTune_IntervalsCoverARareFeature(t *testing.T) {
	tier.CI(t)
	dir := newProject(t, "rust")
	writeWheel(t, dir)
	buildOrSkip(t, &Build{Dir: dir})
	source, err := buildSource(t.Context(), dir, t.Output())
	if err != nil {
		t.Fatal(err)
	}
	const targets = "variants: {93: {rtp: 93%}}\nmodes: {base: {feature_one_in: 16000}}"
	variants, err := tune.ParseTargets([]byte(targets), source.Manifest)
	if err != nil {
		t.Fatal(err)
	}
	program, err := buildSampler(t.Context(), dir, t.Output())
	if err != nil {
		t.Fatal(err)
	}
	running, err := startSamplers(t.Context(), program, 1)
	if err != nil {
		t.Fatal(err)
	}
	defer running.stop()
	cfg := tune.Config{
		Manifest: source.Manifest, Variants: variants, Margin: 0.003,
		Samplers: []io.ReadWriter{running.list[0]}, Progress: func(tune.Progress) {},
	}
	misses := 0
	for cfg.Seed = range uint64(10) {
		r, err := tune.Run(t.Context(), cfg)
		if err != nil || len(r.Variants) != 1 {
			t.Fatalf("seed %d: %+v, %v", cfg.Seed, r, err)
		}
		exact := 1 / wheelOdds(r.Variants[0].Weights)[3]
		figures := r.Variants[0].Modes[0]
		isOutside := func(x *tune.Interval) bool { return math.Abs(x.Value-exact) > x.Half }
		missesTarget := math.Abs(16000/exact-1) > 10*cfg.Margin
		// Each bonus pays the maximum win.
		if isOutside(figures.FeatureOneIn) || isOutside(figures.MaxWinOneIn) || missesTarget {
			t.Logf("seed %d: the exact odds are %.0f, the bonus has %v and the maximum win %v",
				cfg.Seed, exact, figures.FeatureOneIn, figures.MaxWinOneIn)
			misses++
		}
	}
	if misses > 1 {
		t.Errorf("%d of 10 seeds miss", misses)
	}
}

func TestPortableFlags(t *testing.T) {
	got := portableFlags([]string{
		"-C", "target-cpu=mvp", "--cfg", `feature="a b"`, "-Clink-arg=--cfg=x", "--cfg=rich", "-C", "overflow-checks=on",
		"--codegen", "debug-assertions", "-D", "warnings", "-C",
	})
	want := []string{`--cfg=feature="a b"`, "--cfg=rich", "-Coverflow-checks=on", "--codegen=debug-assertions"}
	if !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
