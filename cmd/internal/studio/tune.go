package studio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"github.com/edgereel/edgereel/gamelogic/tune"
	"github.com/edgereel/edgereel/internal/textfile"
)

// Tune holds the flags of `edgereel studio tune`.
type Tune struct {
	Dir     string  `arg:"" optional:"" help:"The Rust project." default:"." placeholder:"DIR" type:"existingdir"`
	Targets string  `help:"The file of targets; default is targets.yaml in the project." placeholder:"F" type:"path"`
	Margin  float64 `help:"The most by which an RTP may miss its target, at 99% confidence. Half the margin takes up to four times as long." default:"0.001"`
	Seed    uint64  `help:"Seed of the samples. The same seed gives the same weights." default:"1"`
	Workers int     `help:"CPUs to use; default is all." placeholder:"N"`
	JSON    bool    `help:"Print JSON, see docs/cli-json.md."`
}

const exampleTargets = `  variants:
    96: {rtp: 96.5%}
    94: {rtp: 94%}
  modes:
    base: {hit_frequency: 28%, feature_one_in: 150}`

func (*Tune) Help() string {
	return `Finds the weights of a Rust game's Tunable tables with which each variant meets
its targets. It writes each variant's weights.json, par.json and game.wasm to
variants/NAME in the project. It keeps a variant that was tuned for the same
source, targets and seed with at most this margin, and names each one that it
replaces. If a target cannot be met, it writes nothing, and prints the range that
the weights allow.

It compiles the game natively and runs it without a sandbox, so tune only
projects that you trust. If that build and the module play a round differently,
it shows the round and writes nothing. The file of targets looks like this, and
docs/reference/slot-kit.md has its rules:

` + exampleTargets + `

Exit codes: 0 all variants written or kept, 10 a target cannot be met, 2 invalid
arguments or targets, 1 any other error.

Examples:
  edgereel studio tune --margin 0.01
  edgereel studio tune coin-lake --targets casinos.yaml --json`
}

// Do tunes and builds the variants, and prints the report.
func (t *Tune) Do(ctx context.Context, out io.Writer, p *Progress) error {
	if !(t.Margin >= 0.00005 && t.Margin <= 0.02) || t.Workers < 0 {
		return fmt.Errorf("%w: --margin must be from 0.00005 to 0.02, like 0.001 for a tenth of a point, and --workers cannot be negative", ErrUsage)
	}
	path := cmp.Or(t.Targets, filepath.Join(t.Dir, "targets.yaml"))
	text, err := textfile.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: there is no %s: write the targets into it, for example\n%s", ErrUsage, path, exampleTargets)
	} else if err != nil {
		return fmt.Errorf("%w: %w", ErrUsage, err)
	}
	p.say("building the game")
	source, err := buildSource(ctx, t.Dir, p.Out)
	if err != nil {
		return err
	}
	variants, err := tune.ParseTargets(text, source.Manifest)
	if err != nil {
		return fmt.Errorf("%w: %s: %w", ErrUsage, path, err)
	}
	run := &tuneRun{Tune: t, source: source, progress: p}
	r, err := run.do(ctx, variants)
	if err != nil {
		return err
	}
	if t.JSON {
		err = printJSON(out, r)
	} else {
		r.print(out)
	}
	if err == nil && len(r.Missed) > 0 {
		return ErrNo
	}
	return err
}

// tuneRun is one run of the command.
type tuneRun struct {
	*Tune
	source   *InspectReport // the module with the source's weights
	progress *Progress
}

func (r *tuneRun) do(ctx context.Context, variants []tune.Variant) (*TuneReport, error) {
	var all, open []*plannedVariant
	for _, v := range variants {
		planned, err := r.plan(ctx, v)
		if err != nil {
			return nil, cmp.Or(ctx.Err(), err)
		}
		all = append(all, planned)
		if planned.report.Status != variantKept {
			open = append(open, planned)
		}
	}
	result := &tune.Result{Tables: slices.Sorted(maps.Keys(all[0].file.Weights))}
	if len(open) > 0 {
		var err error
		if result, err = r.solve(ctx, open); err != nil {
			return nil, cmp.Or(ctx.Err(), fmt.Errorf("nothing was written: %w", err))
		}
	}
	report := &TuneReport{
		Schema: 1, Seed: r.Seed, Margin: r.Margin, Tables: append([]string{}, result.Tables...),
		Variants: []TunedVariant{}, Missed: append([]tune.Missed{}, result.Missed...),
	}
	if len(report.Missed) > 0 {
		return report, nil
	}
	for _, v := range all {
		report.Variants = append(report.Variants, v.report)
	}
	return report, r.write(all)
}

// solve runs the samplers while it tunes and stages the variants.
func (r *tuneRun) solve(ctx context.Context, variants []*plannedVariant) (*tune.Result, error) {
	program, err := buildSampler(ctx, r.Dir, r.progress.Out)
	if err != nil {
		return nil, err
	}
	running, err := startSamplers(ctx, program, cmp.Or(r.Workers, runtime.GOMAXPROCS(0)))
	if err != nil {
		return nil, err
	}
	result, err := r.solveWith(ctx, running.list, variants)
	r.progress.end()
	if complaint := running.stop(); err != nil && complaint != "" {
		return nil, fmt.Errorf("the game failed: %s", complaint)
	}
	return result, err
}

func (r *tuneRun) solveWith(
	ctx context.Context, samplers []*sampler, variants []*plannedVariant,
) (*tune.Result, error) {
	r.progress.say("comparing the native build with the module")
	if err := compareBuilds(ctx, samplers[0], sourceModule(r.Dir), nil); err != nil {
		return nil, err
	}
	cfg := tune.Config{Manifest: r.source.Manifest, Margin: r.Margin, Seed: r.Seed, Progress: r.progress.followTuning()}
	for _, s := range samplers {
		cfg.Samplers = append(cfg.Samplers, s)
	}
	for _, v := range variants {
		cfg.Variants = append(cfg.Variants, v.Variant)
	}
	result, err := tune.Run(ctx, cfg)
	if err != nil {
		return nil, err
	}
	for i := range result.Variants {
		v := variants[i]
		v.tuned = &result.Variants[i]
		if err := r.stage(ctx, samplers[0], v); err != nil {
			// An edit explains the failure better than its effect does.
			return nil, cmp.Or(r.checkUnchanged(ctx), fmt.Errorf("variant %s: %w", v.Name, err))
		}
	}
	return result, r.checkUnchanged(ctx)
}

// compareBuilds returns an error if a module with these weights plays otherwise than the sampler.
func compareBuilds(ctx context.Context, s *sampler, module string, weights map[string][]uint32) error {
	game, host, err := loadForDiagnosis(ctx, module)
	if err != nil {
		return err
	}
	err = tune.Compare(ctx, s, game, weights)
	if difference, ok := errors.AsType[*tune.Difference](err); ok {
		err = &roundError{
			err: fmt.Errorf("%w, so the game cannot be measured natively: "+
				"look for code that depends on the target, such as cfg(target_arch) or the width of usize", err),
			command: repeater{module: module}.command(difference.Round.String()),
		}
	}
	return errors.Join(err, host.Close())
}

// checkUnchanged returns an error if the source no longer gives the module with which the run began.
func (r *tuneRun) checkUnchanged(ctx context.Context) error {
	now, err := buildSource(ctx, r.Dir, r.progress.Out)
	if err != nil || now.ModuleDigest != r.source.ModuleDigest {
		return errors.Join(errors.New("the game has changed while it was tuned: tune it again"), err)
	}
	return nil
}

// followTuning returns a function that shows the progress of long stages, and each better precision.
func (p *Progress) followTuning() func(tune.Progress) {
	var ranged *tune.Target
	var begun time.Time
	best := 0.05
	return func(x tune.Progress) {
		if x.Range != ranged && x.Range != nil {
			ranged = x.Range
			p.say("the %s target %g of mode %s was missed, so its range is measured", ranged.Figure, ranged.Value, ranged.Mode)
		}
		switch {
		case x.Done == 1:
			begun = p.Now()
			p.begin(fmt.Sprintf("samples of stage %d:", x.Stage))
		case x.Total > 0 && p.Now().Sub(begun) > 2*time.Second:
			p.tell(uint64(x.Done), uint64(x.Total))
		case x.Total == 0 && x.Half < best && x.Range == nil:
			best = x.Half
			p.say("stage %d has reached a margin of %.3f points", x.Stage, 100*x.Half)
		}
	}
}
