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

// writeVariants builds all variants first, so that a failure leaves the project's earlier ones as they are.
func writeVariants(ctx context.Context, project string, source *InspectReport, variants []tune.Tuned, p *Progress) ([]TunedVariant, error) {
	list := []TunedVariant{}
	staged := func(name string) string { return filepath.Join(project, "target", "variants", name+".wasm") }
	for _, v := range variants {
		name := v.Sheet.Variant
		p.say("building variant %s", name)
		built, err := buildTuned(ctx, compilation{dir: project, out: staged(name), log: p.Out}, source, v, p)
		if err != nil {
			return nil, fmt.Errorf("nothing was written: variant %s: %w", name, err)
		}
		list = append(list, TunedVariant{Variant: name, ID: built.Manifest.ID, Dir: variantDir(project, name), ModuleDigest: built.ModuleDigest, Modes: v.Modes})
	}
	if now, err := buildSource(ctx, project, p.Out); err != nil || now.ModuleDigest != source.ModuleDigest {
		return nil, errors.Join(errors.New("nothing was written, because the game has changed while it was tuned: tune it again"), err)
	}
	for i, v := range variants {
		dir := list[i].Dir
		weights, err := json.MarshalIndent(weightsFile{list[i].ModuleDigest, v.Weights}, "", " ")
		if err == nil {
			err = writeChanged(dir, map[string][]byte{"weights.json": append(weights, '\n')})
		}
		if err == nil {
			err = writeSheet(filepath.Join(dir, "par.json"), v.Sheet, nil, p)
		}
		if err == nil {
			err = os.Rename(staged(v.Sheet.Variant), filepath.Join(dir, "game.wasm"))
		}
		if err != nil {
			return nil, fmt.Errorf("write %s, which may now be incomplete: %w", dir, err)
		}
	}
	sheets, err := filepath.Glob(filepath.Join(quoted(project), "variants", "*", "par.json"))
	for _, sheet := range sheets {
		if dir := filepath.Dir(sheet); !slices.ContainsFunc(list, func(v TunedVariant) bool { return v.Dir == dir }) {
			p.say("%s is not among the targets, so it keeps the game as it was tuned before", dir)
		}
	}
	return list, err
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
