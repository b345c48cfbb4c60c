package studio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"runtime"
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
variants/NAME in the project. If a target cannot be met, it writes nothing, and
prints the range that the weights allow. It compiles the game natively and runs
it without a sandbox, so tune only projects that you trust. The file of targets
looks like this, and docs/reference/slot-kit.md has its rules:

` + exampleTargets + `

Exit codes: 0 all variants written, 10 a target cannot be met, 2 invalid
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
	for _, v := range variants { // before the long search
		if _, err := sheetToUpdate(filepath.Join(variantDir(t.Dir, v.Name), "par.json"), v.ID); err != nil {
			return err
		}
	}
	result, err := t.solve(ctx, tune.Config{Manifest: source.Manifest, Variants: variants, Margin: t.Margin, Seed: t.Seed, Progress: p.followTuning()}, p)
	if err != nil {
		return err
	}
	r := TuneReport{
		Schema: 1, Seed: t.Seed, Margin: t.Margin, Tables: append([]string{}, result.Tables...),
		Variants: []TunedVariant{}, Missed: append([]tune.Missed{}, result.Missed...),
	}
	if len(r.Missed) == 0 {
		if r.Variants, err = writeVariants(ctx, t.Dir, source, result.Variants, p); err != nil {
			return err
		}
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

func (t *Tune) solve(ctx context.Context, cfg tune.Config, p *Progress) (*tune.Result, error) {
	program, err := buildSampler(ctx, t.Dir, p.Out)
	if err != nil {
		return nil, err
	}
	running, err := startSamplers(ctx, program, cmp.Or(t.Workers, runtime.GOMAXPROCS(0)))
	if err != nil {
		return nil, err
	}
	for _, s := range running.list {
		cfg.Samplers = append(cfg.Samplers, s)
	}
	result, err := tune.Run(ctx, cfg)
	p.end()
	if complaint := running.stop(); err != nil && ctx.Err() == nil && complaint != "" {
		return nil, fmt.Errorf("nothing was written, because the game failed: %s", complaint)
	} else if err != nil {
		return nil, cmp.Or(ctx.Err(), fmt.Errorf("nothing was written: %w", err))
	}
	return result, nil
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
