package tune

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
)

// Figures are the measured figures of a mode. Odds are null if the event did not occur.
type Figures struct {
	Mode         string    `json:"mode"`
	RTP          Interval  `json:"rtp"`
	HitFrequency Interval  `json:"hit_frequency"`
	FeatureOneIn *Interval `json:"feature_one_in"`
	MaxWinOneIn  *Interval `json:"max_win_one_in"`
	SD           float64   `json:"sd"`
}

// of returns a figure in the units of its target.
func (x Figures) of(figure Figure) float64 {
	switch {
	case figure == RTP:
		return x.RTP.Value
	case figure == HitFrequency:
		return x.HitFrequency.Value
	case x.FeatureOneIn == nil:
		return math.Inf(1)
	}
	return x.FeatureOneIn.Value
}

func (f *fit) tuned(v int, cfg *Config) Tuned {
	shares := slices.Clone(f.shares[v])
	for k, x := range f.changes[v] {
		shares[k] += x
	}
	weights, change := f.tables.whole(shares)
	for k, measured := range f.shares[v] {
		change[k] -= measured
	}
	m, name := cfg.Manifest, cfg.Variants[v].Name
	t := Tuned{Weights: weights, Sheet: &gate.PAR{
		Version: gate.PARVersion, ID: cfg.Variants[v].ID, Release: m.Release, Name: m.Name, Family: familyOf(m), Variant: name,
		StakeMultipleMinor: m.StakeMultipleMinor,
	}}
	var intervals []string
	for _, mode := range f.modes {
		figures, declared := f.describe(mode, v, change)
		t.Modes, t.Sheet.Modes = append(t.Modes, figures), append(t.Sheet.Modes, declared)
		odds := "maximum win not reached"
		if x := figures.MaxWinOneIn; x != nil {
			odds = fmt.Sprintf("probability of the maximum win ± %.0f %%", 100*x.Half/x.Value)
		}
		intervals = append(intervals, fmt.Sprintf("%s: RTP %.6f ± %.6f, %s", mode.Name, figures.RTP.Value, figures.RTP.Half, odds))
	}
	t.Sheet.Method = fmt.Sprintf("studio tune with seed %d, from native samples of each state's spin, at 99 %% confidence; %s", cfg.Seed, strings.Join(intervals, "; "))
	return t
}

// describe returns a mode's figures after a change of the shares, and its entry of the PAR sheet.
func (f *fit) describe(m *mode, v int, change []float64) (Figures, gate.PARMode) {
	top := len(m.edges) - 1
	measured := func(figure Figure) Interval { return m.after(f.estimate(m, v, figure), figure, change) }
	x := Figures{Mode: m.Name, RTP: measured(RTP), HitFrequency: measured(HitFrequency)}
	feature := measured(Feature)
	x.SD = math.Sqrt(max(0, f.moment(m, v, 2, 1, top).after(change).Value-x.RTP.Value*x.RTP.Value))
	sheet := gate.PARMode{
		ID: m.ID, Name: m.Name, CostX100: m.CostX100, MaxWinX: m.MaxWinX,
		RTP: fmt.Sprintf("%.6f", x.RTP.Value), HitFrequency: fmt.Sprintf("%.6f", min(1, x.HitFrequency.Value)), SD: fmt.Sprintf("%.4f", x.SD),
	}
	for _, g := range f.goals[v] {
		if g.mode == m && g.figure == RTP && math.Abs(g.value-x.RTP.Value) < f.margin/10 {
			sheet.RTP = fmt.Sprintf("%.6f", g.value)
		}
	}
	// The sheet claims as many plain rounds as would give its least precise figure.
	sampled := 1e13
	asPrecise := func(variance float64, mean Interval) {
		if variance > 1e-12 && mean.Half > 0 {
			sampled = min(sampled, variance*math.Pow(z99/mean.Half, 2))
		}
	}
	asPrecise(x.SD*x.SD, f.estimate(m, v, RTP).after(change))
	if p := feature; p.Value > 0 {
		asPrecise(p.Value*(1-p.Value), p)
		x.FeatureOneIn, sheet.FeatureOneIn = new(p.inverse()), fmt.Sprintf("%.3f", max(1, 1/p.Value))
	}
	inStakes := func(win float64) string { return strconv.FormatFloat(win/float64(m.stake), 'f', -1, 64) }
	for i, edge := range m.edges {
		p := f.moment(m, v, 0, i, i).after(change)
		if p.Value <= 0 {
			continue
		}
		asPrecise(p.Value*(1-p.Value), p)
		prize := gate.PARPrize{WinX: inStakes(edge), Probability: strconv.FormatFloat(min(1, p.Value), 'g', 9, 64)}
		if i == top {
			x.MaxWinOneIn = new(m.maxWinChance(p, feature.Value).inverse())
			sheet.TopWinX = prize.WinX
			sheet.TopWinOneIn = fmt.Sprintf("%.3f", 1/p.Value)
		} else if i > 0 {
			mean := min(max(m.cost()*f.moment(m, v, 1, i, i).after(change).Value/p.Value, m.edges[i-1]+1), edge)
			prize.FromX, prize.ToX, prize.WinX = inStakes(m.edges[i-1]), inStakes(edge), fmt.Sprintf("%.6f", mean/float64(m.stake))
		}
		sheet.Distribution = append(sheet.Distribution, prize)
	}
	sheet.SampledRounds = uint64(max(sampled, gate.MinSampledRounds))
	return x, sheet
}

// Manifest returns the manifest of a variant: that of the source, with the names and figures of the variant's sheet.
func Manifest(source *gamelogic.Manifest, sheet *gate.PAR) (*gamelogic.Manifest, error) {
	m := *source
	m.ID, m.Family, m.Variant, m.Modes = sheet.ID, sheet.Family, sheet.Variant, slices.Clone(source.Modes)
	for i, mode := range m.Modes {
		at := slices.IndexFunc(sheet.Modes, func(x gate.PARMode) bool { return x.Name == mode.Name })
		if at < 0 {
			return nil, fmt.Errorf("the variant's sheet has no mode %s", mode.Name)
		}
		m.Modes[i].RTP, m.Modes[i].HitFrequency = sheet.Modes[at].RTP, sheet.Modes[at].HitFrequency
	}
	return &m, nil
}
