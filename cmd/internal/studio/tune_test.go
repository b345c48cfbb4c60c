package studio

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"math/big"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/gamelogic/proof"
	"github.com/edgereel/edgereel/gamelogic/tune"
	"github.com/edgereel/edgereel/testkit/tier"
)

// exactFigures calculates the game in testdata/tunable.rs from its weights.
func exactFigures(weights map[string][]uint32, mode string) (rtp, hit, feature, maxWin float64) {
	const most = 6000
	share := func(table string, i int) float64 {
		total := 0.0
		for _, w := range weights[table] {
			total += float64(w)
		}
		return float64(weights[table][i]) / total
	}
	type state struct{ left, awarded, multiplier, won int }
	open, wins := map[state]float64{}, map[int]float64{}
	cost := 1700.0
	if mode == "buy" {
		open[state{4, 4, 1, 0}] = 1
	} else {
		cost = 100
		for i, set := range [][3]float64{{.1, 200, .01}, {.4, 100, .01}, {.2, 600, .01}, {.2, 200, .06}} {
			for won, p := range map[int]float64{0: 1 - set[0], int(set[1]): set[0]} {
				open[state{4, 4, 1, won}] += share("mix", i) * p * set[2]
				wins[won] += share("mix", i) * p * (1 - set[2])
				feature += share("mix", i) * p * set[2]
			}
		}
	}
	for len(open) > 0 {
		next := map[state]float64{}
		for s, p := range open {
			more := min(2, 10-s.awarded)
			for _, change := range []struct {
				spins, multiplier int
				p                 float64
			}{{more, 0, .1}, {0, 1, .3}, {0, 0, .6}} {
				for i, value := range []int{0, 300, 1000, 4000} {
					after := state{s.left - 1 + change.spins, s.awarded + change.spins, s.multiplier + change.multiplier, min(most, s.won+value*s.multiplier)}
					if after.left == 0 || after.won == most {
						wins[after.won] += p * change.p * share("values", i)
					} else {
						next[after] += p * change.p * share("values", i)
					}
				}
			}
		}
		open = next
	}
	for won, p := range wins {
		rtp += p * float64(won) / cost
	}
	if mode == "buy" {
		feature = 1
	}
	return rtp, 1 - wins[0], feature, wins[most]
}

const smallTargets = `variants:
  96: {rtp: 96.5%}
  88: {rtp: 0.88, modes: {buy: {rtp: 90}}}
modes:
  base: {hit_frequency: 25%, feature_one_in: 45}
`

func tunableProject(t *testing.T) string {
	t.Helper()
	dir := newProject(t, "rust")
	source, err := os.ReadFile(filepath.Join("testdata", "tunable.rs"))
	if err != nil {
		t.Fatal(err)
	}
	writeProjectFile(t, dir, "src/lib.rs", string(source))
	writeProjectFile(t, dir, "targets.yaml", smallTargets)
	buildOrSkip(t, &Build{Dir: dir})
	return dir
}

func writeProjectFile(t *testing.T, dir, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func weightsOf(t *testing.T, v TunedVariant) map[string][]uint32 {
	t.Helper()
	var file weightsFile
	text, err := os.ReadFile(filepath.Join(v.Dir, "weights.json"))
	if err := errors.Join(err, json.Unmarshal(text, &file)); err != nil {
		t.Fatal(err)
	}
	return file.Weights
}

func runTune(t *testing.T, c Tune) (TuneReport, error) {
	t.Helper()
	var out bytes.Buffer
	var r TuneReport
	c.JSON = true
	err := c.Do(t.Context(), &out, &Progress{Out: t.Output(), Now: time.Now})
	if out.Len() > 0 {
		if err := json.Unmarshal(out.Bytes(), &r); err != nil {
			t.Fatal(err)
		}
	}
	return r, err
}

func TestTune(t *testing.T) {
	tier.CI(t)
	dir := tunableProject(t)
	command := Tune{Dir: dir, Margin: 0.001, Seed: 1, Workers: 2}
	r, err := runTune(t, command)
	if err != nil || len(r.Variants) != 2 || r.Variants[0].ID != "small-96" || r.Variants[1].ID != "small-88" {
		t.Fatalf("%+v, %v", r, err)
	}

	t.Run("meets its targets, with intervals around the exact figures", func(t *testing.T) {
		for v, targets := range [][]float64{{0.965, 0.965}, {0.88, 0.9}} {
			variant := r.Variants[v]
			for i, m := range variant.Modes {
				rtp, hit, feature, maxWin := exactFigures(weightsOf(t, variant), m.Mode)
				if math.Abs(rtp-targets[i]) > command.Margin || m.RTP.Half > command.Margin || i == 0 && (math.Abs(hit-0.25) > command.Margin || math.Abs(feature*45-1) > 0.01) {
					t.Errorf("%s %s returns %f ± %f, wins in %f and has its feature in %f", variant.ID, m.Mode, rtp, m.RTP.Half, hit, feature)
				}
				// Another compiler may round otherwise, and so give other samples.
				for exact, x := range map[float64]tune.Interval{rtp: m.RTP, hit: m.HitFrequency, 1 / feature: *m.FeatureOneIn, 1 / maxWin: *m.MaxWinOneIn} {
					if certain := exact == 1; !certain && math.Abs(x.Value-exact) > 2*x.Half {
						t.Errorf("%s %s: %+v is far from the exact %f", variant.ID, m.Mode, x, exact)
					}
				}
			}
			if mix, values := weightsOf(t, variant)["mix"], weightsOf(t, variant)["values"]; mix[4] != 0 || values[2] != 9*values[3] || values[0]+values[1] != 90*values[3] {
				t.Errorf("a weight that must not change has: %v", weightsOf(t, variant))
			}
		}
	})

	t.Run("writes modules that pass the check with their own sheet only", func(t *testing.T) {
		check := func(module, sheet int) error {
			c := Check{Module: filepath.Join(r.Variants[module].Dir, "game.wasm"), Par: filepath.Join(r.Variants[sheet].Dir, "par.json"), Margin: "0.03", Seed: 1, MaxLeaves: 1e5}
			return c.Do(t.Context(), io.Discard, &Progress{Out: io.Discard, Now: time.Now})
		}
		if own, other := check(1, 1), check(1, 0); own != nil || !errors.Is(other, ErrNo) {
			t.Errorf("with its own sheet: %v; with another: %v", own, other)
		}
	})

	t.Run("repeats with any number of workers, and in build", func(t *testing.T) {
		command := command
		command.Workers = 1
		if err := os.RemoveAll(filepath.Join(dir, "variants")); err != nil {
			t.Fatal(err)
		}
		if again, err := runTune(t, command); err != nil || !reflect.DeepEqual(again, r) {
			t.Errorf("%+v, %v; first %+v", again, err, r)
		}
		if built := buildOrSkip(t, &Build{Dir: dir, Variant: "88"}); built.ModuleDigest != r.Variants[1].ModuleDigest {
			t.Errorf("%+v, but tune built %s", built, r.Variants[1].ModuleDigest)
		}
		debug := &Build{Dir: dir, Variant: "88", Debug: true, Out: filepath.Join(dir, "debug.wasm")}
		if built := buildOrSkip(t, debug); built.ID != "small-88" {
			t.Errorf("a variant's build for debugging: %+v", built)
		}
		if built := buildOrSkip(t, &Build{Dir: dir}); built.ID != "small" {
			t.Errorf("a plain build after a variant's: %+v", built)
		}
		if err := (&Build{Dir: dir, Variant: "90"}).Do(t.Context(), io.Discard, io.Discard); !errors.Is(err, ErrUsage) {
			t.Errorf("an unknown variant: %v", err)
		}
	})

	t.Run("keeps its variants in git, and when another is added", func(t *testing.T) {
		runGit(t, dir, "init")
		added := runGit(t, dir, "ls-files", "--others", "--exclude-standard", "*.wasm")
		if added != "variants/88/game.wasm\nvariants/96/game.wasm\n" {
			t.Errorf("git would add the modules %q", added)
		}
		files := func() (all []string) {
			for _, name := range []string{"96/game.wasm", "96/weights.json", "96/par.json", "88/game.wasm"} {
				all = append(all, readProjectFile(t, dir, "variants/"+name))
			}
			return all
		}
		before := files()
		if err := os.Remove(filepath.Join(r.Variants[1].Dir, "game.wasm")); err != nil {
			t.Fatal(err)
		}
		targets := strings.Replace(smallTargets, "variants:\n", "variants:\n  92: {rtp: 92%}\n", 1)
		writeProjectFile(t, dir, "more.yaml", targets)
		command := command
		command.Targets = filepath.Join(dir, "more.yaml")
		command.Margin = 0.01
		more, err := runTune(t, command)
		if err != nil || len(more.Variants) != 3 || more.Variants[1].Status != variantWritten {
			t.Fatalf("%+v, %v", more, err)
		}
		kept := r.Variants[0]
		kept.Status = variantKept
		reportedAsKept := reflect.DeepEqual(more.Variants[0], kept) && more.Variants[2].Status == variantKept
		if !reportedAsKept || !slices.Equal(files(), before) {
			t.Errorf("a variant has changed: %+v", more)
		}

		writeProjectFile(t, dir, "more.yaml", "variants: {92: {rtp: 92.5%}}")
		var out bytes.Buffer
		err = command.Do(t.Context(), &out, &Progress{Out: t.Output(), Now: time.Now})
		want := "replaced   " + more.Variants[1].Dir + ", game small-92, because its targets have changed"
		if !strings.Contains(out.String(), want) {
			t.Errorf("%v\n%s", err, &out)
		}
	})

	t.Run("gives a range that keeps the other targets, or names them", func(t *testing.T) {
		writeProjectFile(t, dir, "far.yaml", `variants:
  often: {rtp: 96%, modes: {base: {hit_frequency: 39%, feature_one_in: 45}}}
  both: {rtp: 96%, modes: {base: {hit_frequency: 60%, feature_one_in: 5}}}
`)
		command := Tune{Dir: dir, Targets: filepath.Join(dir, "far.yaml"), Margin: 0.005, Seed: 1}
		far, err := runTune(t, command)
		if !errors.Is(err, ErrNo) || len(far.Missed) != 2 {
			t.Fatalf("%+v, %v", far, err)
		}
		both := far.Missed[0]
		if !slices.Equal(both.Dropped, []tune.Target{{Mode: "base", Figure: tune.Feature, Value: 5}}) {
			t.Errorf("%+v, want it to drop the bonus", both)
		}
		often := far.Missed[1]
		if often.Figure != tune.HitFrequency || len(often.Dropped) > 0 {
			t.Fatalf("%+v, want a hit frequency that drops nothing", often)
		}
		for _, hit := range []float64{often.Low.Value + 0.005, often.High.Value - 0.005} {
			const targets = "variants: {near: {rtp: 96%%, modes: {base: {hit_frequency: %f, feature_one_in: 45}}}}"
			writeProjectFile(t, dir, "far.yaml", fmt.Sprintf(targets, hit))
			if near, err := runTune(t, command); err != nil {
				t.Errorf("%f is within the range, but gives %+v, %v", hit, near, err)
			}
		}
	})

	t.Run("gives the range of a target that cannot be met", func(t *testing.T) {
		writeProjectFile(t, dir, "far.yaml", "variants:\n  low: {rtp: 95%, modes: {buy: {rtp: 30%}, base: {rtp: any}}}\n")
		command := command
		command.Targets = filepath.Join(dir, "far.yaml")
		far, err := runTune(t, command)
		if !errors.Is(err, ErrNo) || len(far.Variants) != 0 || len(far.Missed) != 1 {
			t.Fatalf("%+v, %v", far, err)
		}
		low, _, _, _ := exactFigures(map[string][]uint32{"values": {90, 0, 9, 1}}, "buy")
		high, _, _, _ := exactFigures(map[string][]uint32{"values": {0, 90, 9, 1}}, "buy")
		if m := far.Missed[0]; m.Mode != "buy" || m.Figure != tune.RTP || math.Abs(m.Low.Value-low) > 0.02 || math.Abs(m.High.Value-high) > 0.02 {
			t.Errorf("%+v, want a range from %f to %f", m, low, high)
		}
		if _, err := os.Stat(variantDir(dir, "low")); err == nil {
			t.Error("the variant was written")
		}
	})

	t.Run("refuses a changed game's variant, and reports its panic", func(t *testing.T) {
		source, err := os.ReadFile(filepath.Join(dir, "src", "lib.rs"))
		if err != nil {
			t.Fatal(err)
		}
		writeProjectFile(t, dir, "src/lib.rs", strings.Replace(string(source), "let mut spin", `assert!(multiplier < 5, "too high"); let mut spin`, 1))
		elsewhere := filepath.Join(dir, "elsewhere.wasm")
		for _, build := range []Build{{}, {Out: elsewhere}, {Out: elsewhere, Debug: true}} {
			build.Dir = dir
			build.Variant = "88"
			err := build.Do(t.Context(), io.Discard, io.Discard)
			if _, missing := os.Stat(elsewhere); !errors.Is(err, errNotTuned) || missing == nil {
				t.Errorf("%+v of a changed game: %v", build, err)
			}
		}
		if _, err := runTune(t, command); err == nil || !strings.Contains(err.Error(), "too high") || !strings.Contains(err.Error(), "lib.rs") {
			t.Error(err)
		}
	})
}

// editAtFirstStage changes a file once tune reports a stage.
type editAtFirstStage func()

func (edit editAtFirstStage) Write(p []byte) (int, error) {
	if bytes.HasPrefix(p, []byte("stage")) {
		edit()
	}
	return len(p), nil
}

func TestTune_GameOfOneDraw(t *testing.T) {
	tier.CI(t)
	const source = `#![cfg_attr(target_arch = "wasm32", no_std)]
use edgereel::{slot::{weighted, Tunable}, Answer, Draws, Game, Input, Output, Refusal};
static PRIZES: Tunable<i64, 3> = Tunable::new("prizes", [(180, 49990), (198, 10), (0, 50000)]).only_first(2);
pub struct Prize;
edgereel::export_game!(Prize);
impl Game for Prize {
    const MANIFEST: &'static str = r#"{"manifest":1,"id":"prize","version":"1.0.0","name":"Prize","max_draws":1,"max_state":0,"unit_stake":100,
"modes":[{"id":0,"name":"base","cost_x100":100,"rtp":"0.9","hit_frequency":"0.5","max_win_x":2}],"actions":[{"id":1,"name":"spin"}]}"#;
    fn play<D: Draws>(_: &Input, draws: &mut D, out: Output) -> Result<Answer, Refusal> { Ok(out.close(weighted(&PRIZES, draws))) }
}`
	t.Setenv("CARGO_BUILD_TARGET", "wasm32-unknown-unknown")
	dir := newProject(t, "rust")
	writeProjectFile(t, dir, "src/lib.rs", source)
	writeProjectFile(t, dir, "targets.yaml", "variants: {95: {rtp: 95%}}")
	buildOrSkip(t, &Build{Dir: dir})
	command := Tune{Dir: dir, Margin: 0.001, Seed: 1}

	edit := editAtFirstStage(func() { writeProjectFile(t, dir, "src/lib.rs", strings.Replace(source, "(198,", "(199,", 1)) })
	err := command.Do(t.Context(), io.Discard, &Progress{Out: edit, Now: time.Now})
	if _, missing := os.Stat(variantDir(dir, "95")); err == nil || !strings.Contains(err.Error(), "has changed") || missing == nil {
		t.Errorf("a game that was edited meanwhile: %v", err)
	}

	// The only useful weight starts at one in 10,000, and a check enumerates the game.
	r, err := runTune(t, command)
	if err != nil || r.Variants[0].Modes[0].RTP.Half != 0 {
		t.Fatalf("%+v, %v", r, err)
	}
	check := Check{Module: filepath.Join(r.Variants[0].Dir, "game.wasm"), Par: filepath.Join(r.Variants[0].Dir, "par.json"), Margin: "0.01", Seed: 1, Rounds: 1e5, MaxLeaves: 1e8}
	var report bytes.Buffer
	if err := check.Do(t.Context(), &report, &Progress{Out: io.Discard, Now: time.Now}); err != nil || !strings.Contains(report.String(), "is the exact one") {
		t.Errorf("%v\n%s", err, &report)
	}
	if w := weightsOf(t, r.Variants[0])["prizes"]; math.Abs((1.8*float64(w[0])+1.99*float64(w[1]))/float64(w[0]+w[1]+w[2])-0.95) > command.Margin {
		t.Errorf("the weights %v miss the target", w)
	}
}

func TestLong_TuneIntervalsCoverTheExactRTP(t *testing.T) {
	tier.Long(t)
	dir := tunableProject(t)
	outside, intervals, errorSum := 0, 0, 0.0
	for seed := range uint64(60) {
		r, err := runTune(t, Tune{Dir: dir, Margin: 0.003, Seed: seed})
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		for _, v := range r.Variants {
			for _, m := range v.Modes {
				rtp, _, _, _ := exactFigures(weightsOf(t, v), m.Mode)
				intervals, errorSum = intervals+1, errorSum+(m.RTP.Value-rtp)/m.RTP.Half
				if math.Abs(m.RTP.Value-rtp) > m.RTP.Half {
					outside++
				}
			}
		}
	}
	t.Logf("%d of %d intervals miss the exact RTP, and the mean error is %.3f half-widths", outside, intervals, errorSum/float64(intervals))
	if outside > 9 || math.Abs(errorSum)/float64(intervals) > 0.15 {
		t.Error("the intervals are too narrow or off centre")
	}
}

func TestReportExact_GivesOddsOnlyForTheDeclaredMaximum(t *testing.T) {
	half := big.NewRat(1, 2)
	res := proof.ExactResult{RTP: half, HitFrequency: half, Variance: half, Wins: []proof.Win{{WinMinor: 199, Probability: half}}}
	var reached, unreached tune.Figures
	reportExact(&reached, &res, 2, 100)
	reportExact(&unreached, &res, 3, 100)
	if reached.MaxWinOneIn == nil || reached.MaxWinOneIn.Value != 2 || unreached.MaxWinOneIn != nil {
		t.Errorf("a top win of 1.99 has the odds %v at a maximum of 2, and %v at one of 3", reached.MaxWinOneIn, unreached.MaxWinOneIn)
	}
}

func TestWhyOutdated(t *testing.T) {
	targets := []tune.Target{{Mode: "base", Figure: tune.RTP, Value: 0.96}}
	run := &tuneRun{Tune: &Tune{Margin: 0.002, Seed: 1}, source: &InspectReport{ModuleDigest: "now"}}
	for want, earlier := range map[string]*tuning{
		"": {SourceDigest: "now", Targets: targets, Margin: 0.002, Seed: 1},

		"its weights.json does not say what it was tuned for": nil,

		"the source or the compiler has changed":   {SourceDigest: "then", Targets: targets, Margin: 0.002, Seed: 1},
		"its targets have changed":                 {SourceDigest: "now", Margin: 0.002, Seed: 1},
		"it was tuned with the wider margin 0.005": {SourceDigest: "now", Targets: targets, Margin: 0.005, Seed: 1},
		"it was tuned with the seed 7":             {SourceDigest: "now", Targets: targets, Margin: 0.002, Seed: 7},
	} {
		if got := run.whyOutdated(tune.Variant{Targets: targets}, earlier); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestProjectFiles_HaveALimit(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "weights.json")
	writeProjectFile(t, dir, "weights.json", "")
	if err := os.Truncate(path, 3<<30); err != nil {
		t.Fatal(err)
	}
	_, targets := runTune(t, Tune{Dir: dir, Targets: path, Margin: 0.001})
	_, weights := readWeights(dir)
	_, sheet := readSheet(path)
	_, oldSheet := sheetToUpdate(path, "owl")
	const module = "../../../gamelogic/testdata/published/choice.wasm"
	simulate := Simulate{Module: module, Mode: "base", Rounds: 10, Resume: path}
	checkpoint := simulate.Do(t.Context(), io.Discard, &Progress{Out: io.Discard, Now: time.Now})
	for i, err := range []error{targets, weights, sheet, oldSheet, checkpoint} {
		if err == nil || !strings.Contains(err.Error(), path+": it is larger than the limit of") {
			t.Errorf("file %d: %v", i, err)
		}
	}
}

func TestTune_RefusesBeforeItBuilds(t *testing.T) {
	rust, c := newProject(t, "rust"), newProject(t, "c")
	writeProjectFile(t, c, "targets.yaml", smallTargets)
	for want, command := range map[string]Tune{"--margin": {Dir: rust, Margin: 0.1}, "variants:": {Dir: rust, Margin: 0.001}, "only Rust": {Dir: c, Margin: 0.001}} {
		if _, err := runTune(t, command); !errors.Is(err, ErrUsage) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want a usage error with %q", err, want)
		}
	}
}
