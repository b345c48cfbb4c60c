package par

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
)

// storm is the design of a cascade game with a random multiplier on every spin, a choice
// of free spins, a gamble and a limit on the win. storm-peak/game.c gives the rules.
//
// Its module has far too many sequences of draws to enumerate. The figures can still be
// calculated, because spins are independent of each other and of their multipliers.
type storm struct {
	Cascade                 // its modes are base and buy, which share one ladder
	Scatter     string      `json:"scatter"`  // on the strips, it is numbered after the symbols
	Scatters    int         `json:"scatters"` // how many start the feature
	BuyStops    [Reels]int  `json:"buy_stops"`
	Multipliers []int64     `json:"multipliers"`
	BaseWeights []int64     `json:"base_weights"` // of the multipliers
	Plans       []stormPlan `json:"plans"`        // the declared strategy takes the first
	Gambles     int         `json:"gambles"`      // how often the free spins can be doubled
	MaxWinX     int64       `json:"max_win_x"`
}

// stormPlan is a kind of free spins that the player can choose.
type stormPlan struct {
	Name    string  `json:"name"`
	Spins   int     `json:"spins"`
	Weights []int64 `json:"weights"` // of the multipliers
}

// totalWeight is the sum of each list of weights.
const totalWeight = 100_000

func parseStorm(b []byte) (*storm, error) {
	dec := json.NewDecoder(bytes.NewReader(b))
	dec.DisallowUnknownFields()
	d := &storm{}
	if err := dec.Decode(d); err != nil {
		return nil, fmt.Errorf("%w: %w", errDesign, err)
	}
	if d.Version != 1 || d.limit() < 1 || len(d.Counts) == 0 || len(d.Strips) != Reels || len(d.Modes) != 2 || len(d.Ladders) != 1 || len(d.Plans) == 0 {
		return nil, fmt.Errorf("%w: version, units, maximum win, counts, five strips, two modes, one ladder and a plan are needed", errDesign)
	}
	if err := d.validateTables(len(d.Symbols) + 1); err != nil {
		return nil, err
	}
	for _, plan := range d.kindsOfSpin() {
		var total int64
		for _, weight := range plan.Weights {
			total += weight
		}
		if plan.Spins < 1 || len(plan.Weights) != len(d.Multipliers) || total != totalWeight || slices.Min(plan.Weights) < 0 {
			return nil, fmt.Errorf("%w: %q needs at least one spin, and one weight per multiplier with a sum of %d", errDesign, plan.Name, totalWeight)
		}
	}
	if units, feature, err := d.spin(d.BuyStops); err != nil || units != 0 || !feature {
		return nil, fmt.Errorf("%w: buy_stops must start the feature without a win", errDesign)
	}
	return d, nil
}

// kindsOfSpin returns the base spin, followed by the plans.
func (d *storm) kindsOfSpin() []stormPlan {
	return append([]stormPlan{{"base", 1, d.BaseWeights}}, d.Plans...)
}

func (d *storm) limit() int64 { return d.MaxWinX * d.UnitsPerStake }

// spin returns a spin's win before its multiplier, and whether it starts the feature.
func (d *storm) spin(stops [Reels]int) (units int64, feature bool, err error) {
	screen := d.At(stops)
	for tumble := range maxTumbles + 1 {
		pay, paying := d.Pay(&screen)
		if paying == 0 {
			return units, screen.count(len(d.Symbols)) >= d.Scatters, nil
		}
		units += pay * d.step(0, tumble)
		d.Fall(&screen, paying)
	}
	return 0, false, fmt.Errorf("%w: the stops %v cause too many tumbles", errDesign, stops)
}

func (s *Tumbling) count(symbol int) (n int) {
	for reel := range s.Cells {
		for _, x := range &s.Cells[reel] {
			if x == symbol {
				n++
			}
		}
	}
	return n
}

// cycle plays every combination of stops.
func (d *storm) cycle() (*Cycle, error) {
	c := &Cycle{Plain: map[int64]uint64{}, Triggered: map[int64]uint64{}}
	var stops [Reels]int
	for more := true; more; more = d.next(&stops) {
		switch units, feature, err := d.spin(stops); {
		case err != nil:
			return nil, err
		case feature:
			c.Triggered[units]++
		default:
			c.Plain[units]++
		}
		c.Combinations++
	}
	return c, nil
}

// multiplied returns the odds of the counted spins after their random multiplier.
func (d *storm) multiplied(weights []int64, combinations uint64, counts ...map[int64]uint64) odds {
	p := make([]float64, d.limit()+1)
	for _, count := range counts {
		for _, units := range slices.Sorted(maps.Keys(count)) {
			for i, weight := range weights {
				p[min(units*d.Multipliers[i], d.limit())] += float64(count[units]*uint64(weight)) / float64(combinations*totalWeight)
			}
		}
	}
	return oddsOf(p)
}

// stormOption is one way to play the feature: a number of gambles, and then a plan.
type stormOption struct {
	survival float64 // probability of winning all the gambles
	wins     odds    // of the free spins
}

// options lists every way to play the feature, by plan and then by number of gambles.
func (d *storm) options(c *Cycle) (options []stormOption) {
	for _, plan := range d.Plans {
		spin := d.multiplied(plan.Weights, c.Combinations, c.Plain, c.Triggered)
		option := stormOption{1, spin}
		for range plan.Spins - 1 {
			option.wins = option.wins.plus(spin, d.limit())
		}
		options = append(options, option)
		for range d.Gambles {
			option = stormOption{option.survival / 2, option.wins.plus(option.wins, d.limit())}
			options = append(options, option)
		}
	}
	return options
}

// figures calculates a mode from the odds of first spins that do and do not start the feature.
func (d *storm) figures(m Mode, plain, triggered odds, options []stormOption) ModeFigures {
	rounds := slices.Concat(plain, triggered.plus(options[0].wins, d.limit()))
	f := figuresOf(m, d.UnitsPerStake, rounds.visit)
	f.Distribution = binned(d.UnitsPerStake, rounds.visit)

	first := plain.mean(d.limit()) + triggered.mean(d.limit())
	best, worst, features := first, first, 0.0
	for _, opening := range triggered {
		high, low := 0.0, math.Inf(1)
		for _, option := range options {
			value := option.survival * option.wins.mean(d.limit()-opening.units)
			high, low = max(high, value), min(low, value)
		}
		best += opening.probability * high
		worst += opening.probability * low
		if opening.units < d.limit() {
			features += opening.probability
		}
	}
	cost := float64(d.UnitsPerStake*m.CostX100) / 100
	f.RTPOptimal, f.RTPWorst, f.FeatureOneIn = decimal(best/cost, 12), decimal(worst/cost, 12), decimal(1/features, 6)
	return f
}

func (d *storm) sheet(c *Cycle, options []stormOption) *Sheet {
	plain, triggered := d.multiplied(d.BaseWeights, c.Combinations, c.Plain), d.multiplied(d.BaseWeights, c.Combinations, c.Triggered)
	return &Sheet{
		Version: 1, ID: d.ID, Release: d.Release, Name: d.Name, StakeMultipleMinor: 1, BaseCombinations: c.Combinations, Design: Rules{storm: d},
		Method:   "full cycle of the reels; multipliers, free spins and the limit of the round by convolution, in double precision",
		Strategy: fmt.Sprintf("never gamble, and choose %q", d.Plans[0].Name),
		Modes:    []ModeFigures{d.figures(d.Modes[0], plain, triggered, options), d.figures(d.Modes[1], nil, odds{{0, 1}}, options)},
	}
}
