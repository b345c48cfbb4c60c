package studio

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/proof"
	"github.com/edgereel/edgereel/gamelogic/tune"
)

func (r *tuneRun) stagedModule(variant string) string {
	return filepath.Join(r.Dir, "target", "variants", variant+".wasm")
}

// stage builds and checks a tuned variant outside its directory, so that a failure leaves the
// project's variants as they are.
func (r *tuneRun) stage(ctx context.Context, s *sampler, v *plannedVariant) error {
	p := r.progress
	p.say("building variant %s", v.Name)
	v.staged = r.stagedModule(v.Name)
	built, err := buildTuned(ctx, compilation{dir: r.Dir, out: v.staged, log: p.Out}, r.source, *v.tuned, p)
	if err != nil {
		return err
	}
	// The new weights may have made rounds common that the first comparison did not meet.
	if err := compareBuilds(ctx, s, v.staged, v.tuned.Weights); err != nil {
		return err
	}
	if err := v.Check(v.tuned.Modes, r.Margin); err != nil {
		return fmt.Errorf("%w: tune with another --seed, and if it misses again, look for rare rounds "+
			"that depend on the target, as with cfg(target_arch) or the width of usize", err)
	}
	v.report.ModuleDigest = built.ModuleDigest
	v.report.Modes = v.tuned.Modes
	v.file = weightsFile{ModuleDigest: built.ModuleDigest, Weights: v.tuned.Weights, Tuning: &tuning{
		SourceDigest: r.source.ModuleDigest, Targets: v.Targets, Margin: r.Margin, Seed: r.Seed, Modes: v.tuned.Modes,
	}}
	return nil
}

// write moves what was staged into the variants' directories.
func (r *tuneRun) write(variants []*plannedVariant) error {
	for _, v := range variants {
		if err := v.write(r.progress); err != nil {
			return fmt.Errorf("write %s, which may now be incomplete: %w", v.report.Dir, err)
		}
	}
	sheets, err := filepath.Glob(filepath.Join(quoted(r.Dir), "variants", "*", "par.json"))
	for _, sheet := range sheets {
		dir := filepath.Dir(sheet)
		if !slices.ContainsFunc(variants, func(v *plannedVariant) bool { return v.report.Dir == dir }) {
			r.progress.say("%s is not among the targets, so it keeps the game as it was tuned before", dir)
		}
	}
	return errors.Join(err, keepModulesInGit(r.Dir))
}

func (v *plannedVariant) write(p *Progress) error {
	dir := v.report.Dir
	if v.tuned != nil {
		weights, err := json.MarshalIndent(v.file, "", " ")
		if err != nil {
			return err
		}
		if err := writeChanged(dir, map[string][]byte{"weights.json": append(weights, '\n')}); err != nil {
			return err
		}
		if err := writeSheet(filepath.Join(dir, "par.json"), v.tuned.Sheet, nil, p); err != nil {
			return err
		}
	}
	if v.staged == "" {
		return nil
	}
	return os.Rename(v.staged, filepath.Join(dir, "game.wasm"))
}

// buildTuned builds a variant. If one of its modes can be enumerated, it corrects the sheet and builds again.
func buildTuned(ctx context.Context, c compilation, source *InspectReport, v tune.Tuned, p *Progress) (*InspectReport, error) {
	build := func() (_ *InspectReport, err error) {
		if c.variant, err = newVariant(source, v.Sheet, v.Weights); err != nil {
			return nil, err
		}
		return buildAdmitted(ctx, c)
	}
	built, err := build()
	if err != nil {
		return nil, err
	}
	if changed, err := useExactFigures(ctx, c.out, v, p); err != nil || !changed {
		return built, err
	}
	return build()
}

// useExactFigures replaces the measured figures of each mode that a check would enumerate, because it then accepts no others.
func useExactFigures(ctx context.Context, module string, v tune.Tuned, p *Progress) (changed bool, err error) {
	sheet := v.Sheet
	game, host, err := loadForDiagnosis(ctx, module)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, host.Close()) }()
	for i, measured := range sheet.Modes {
		stakeMinor, err := stake(game, measured.Name, 0)
		if err != nil {
			return false, err
		}
		p.begin("counting mode " + measured.Name)
		res, err := proof.Exact(ctx, game, proof.ExactConfig{Mode: measured.Name, StakeMinor: stakeMinor, MaxLeaves: gate.DefaultMaxLeaves, Progress: p.tell})
		p.end()
		if errors.Is(err, proof.ErrTooLarge) {
			continue
		} else if err != nil {
			return false, fmt.Errorf("count mode %s: %w", measured.Name, repeater{module: module}.explain(ctx, game, err))
		}
		exact := gate.PARMode{ID: measured.ID, Name: measured.Name, CostX100: measured.CostX100, MaxWinX: measured.MaxWinX}
		fill(&exact, &res, stakeMinor)
		if len(res.Wins) == 0 { // the distribution was too large to calculate
			exact.TopWinX, exact.TopWinOneIn, exact.SampledRounds = measured.TopWinX, measured.TopWinOneIn, measured.SampledRounds
		}
		sheet.Modes[i], changed = exact, true
		reportExact(&v.Modes[i], &res, exact.MaxWinX, stakeMinor)
		sheet.Method += fmt.Sprintf("; the figures of %s are then from all its sequences of draws", exact.Name)
	}
	return changed, nil
}

// reportExact puts the figures of an enumeration into the report, with intervals of no width.
func reportExact(x *tune.Figures, res *proof.ExactResult, maxWinX, stakeMinor int64) {
	x.RTP, x.HitFrequency, x.SD = tune.Interval{Value: *float(res.RTP)}, tune.Interval{Value: *float(res.HitFrequency)}, *root(res.Variance)
	if share := res.FeatureFrequency; share != nil && share.Sign() > 0 {
		x.FeatureOneIn = &tune.Interval{Value: 1 / *float(share)}
	}
	if n := len(res.Wins); n > 0 && gate.IsMaximumWin(res.Wins[n-1].WinMinor, stakeMinor, maxWinX) {
		x.MaxWinOneIn = &tune.Interval{Value: 1 / *float(res.Wins[n-1].Probability)}
	}
}
