package par

import (
	"fmt"
	"slices"
	"strings"
)

// stormStateBytes is the size of round_state in storm-peak/game.c.
const stormStateBytes = 12

// files returns the files generated from the design, keyed by name.
func (d *storm) files() (map[string][]byte, error) {
	c, err := d.cycle()
	if err != nil {
		return nil, err
	}
	options := d.options(c)
	s := d.sheet(c, options)
	sheet, err := s.JSON()
	if err != nil {
		return nil, err
	}
	return map[string][]byte{"par.json": sheet, "PAR.md": d.page(s, options), "maths.h": d.header(s)}, nil
}

// header generates the module's manifest and tables in C.
func (d *storm) header(s *Sheet) []byte {
	var actions, names []string
	var pays, weights [][]int64
	var strips [][]int
	var spins []int
	for _, plan := range d.Plans {
		actions, spins, weights = append(actions, plan.Name), append(spins, plan.Spins), append(weights, plan.Weights)
	}
	for _, x := range d.Symbols {
		names, pays = append(names, fmt.Sprintf("EDGEREEL_NAME(%q)", x.Name)), append(pays, x.Pays)
	}
	for _, strip := range d.Strips {
		strips = append(strips, slices.Concat(strip, strip[:tumbleRows-1]))
	}
	actions = slices.Concat([]string{"spin"}, actions, []string{"gamble"})
	manifest := s.manifest(shape{draws: Reels + 1, state: stormStateBytes, actions: actions, unitStake: d.UnitsPerStake})

	var b strings.Builder
	fmt.Fprintf(&b, "%sstatic const char MANIFEST[] = %q;\n\n", generated, manifest)
	fmt.Fprintf(&b, "enum { REELS = %d, ROWS = %d, TIERS = %d, RUNGS = %d };\n", Reels, tumbleRows, len(d.Counts), len(d.Ladders[0]))
	fmt.Fprintf(&b, "enum { SCATTER = %d, SCATTERS_NEEDED = %d, PLANS = %d, MAX_GAMBLES = %d };\n", len(d.Symbols), d.Scatters, len(d.Plans), d.Gambles)
	fmt.Fprintf(&b, "enum { MAX_TUMBLES = %d, MAX_WIN = %d, TOTAL_WEIGHT = %d };\n\n", maxTumbles, d.limit(), totalWeight)
	fmt.Fprintf(&b, "static const edgereel_name NAMES[] = {%s, EDGEREEL_NAME(%q)};\n", strings.Join(names, ", "), d.Scatter)
	braces := strings.NewReplacer("[", "{", "]", "}", " ", ", ")
	array := func(declaration string, values any) {
		fmt.Fprintf(&b, "static const %s = %s;\n", declaration, braces.Replace(fmt.Sprint(values)))
	}
	array("uint32_t TIER_COUNTS[TIERS]", d.Counts)
	array("uint32_t PAYS[][TIERS]", pays)
	array("uint32_t LADDER[RUNGS]", d.Ladders[0])
	array("uint32_t MULTIPLIERS[]", d.Multipliers)
	array("uint32_t BASE_WEIGHTS[]", d.BaseWeights)
	array(fmt.Sprintf("uint32_t PLAN_WEIGHTS[PLANS][%d]", len(d.Multipliers)), weights)
	array("uint32_t PLAN_SPINS[PLANS]", spins)
	array("uint32_t BUY_STOPS[REELS]", d.BuyStops)
	b.WriteString("// The bounds of a spin's draws: the length of each strip, then the total weight.\n")
	array("uint32_t BOUNDS[REELS + 1]", append(stopCounts(d.Strips), totalWeight))
	b.WriteString("// Each strip repeats its first symbols, so that a screen never wraps around.\n")
	array("uint8_t STRIPS[REELS][32]", strips)
	return []byte(b.String())
}

// page generates PAR.md.
func (d *storm) page(s *Sheet, options []stormOption) []byte {
	var b strings.Builder
	s.heading(&b)
	fmt.Fprintf(&b, "%d×%d screen, cycle %d combinations. The unit stake is %d, so any stake can be played. The declared strategy is to %s.\n\n",
		Reels, tumbleRows, s.BaseCombinations, d.UnitsPerStake, s.Strategy)
	s.figureTable(&b)
	b.WriteString("\n| mode | RTP, optimal | RTP, declared | RTP, worst |\n|---|---|---|---|\n")
	for _, m := range s.Modes {
		fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", m.Name, m.RTPOptimal, m.RTP, m.RTPWorst)
	}
	cells := func(values any, separator string) string {
		return strings.ReplaceAll(strings.Trim(fmt.Sprint(values), "[]"), " ", separator)
	}
	fmt.Fprintf(&b, "\nSymbols pay anywhere. Winning symbols are removed and the strips move on, until nothing pays. Successive tumbles pay × %s, and the last factor repeats. Each spin also draws a multiplier for all its wins, with these weights out of %d:\n\n", cells(d.Ladders[0], ", "), totalWeight)
	fmt.Fprintf(&b, "| spin | ×%s |\n|---|%s\n", cells(d.Multipliers, " | ×"), strings.Repeat("---|", len(d.Multipliers)))
	for _, plan := range d.kindsOfSpin() {
		fmt.Fprintf(&b, "| %s | %s |\n", plan.Name, cells(plan.Weights, " | "))
	}
	fmt.Fprintf(&b, "\nAt least %d %s symbols on the last screen of a base spin (one round in %s) start the feature, and so does mode `buy`. Before choosing a plan, the player may gamble up to %d times, with even odds of doubling the free spins or losing them. Free spins do not retrigger. A round ends when it has won %d × the stake.\n\n",
		d.Scatters, d.Scatter, s.Modes[0].FeatureOneIn, d.Gambles, d.MaxWinX)
	b.WriteString("| plan | gambles | free spins | RTP of `buy` |\n|---|---|---|---|\n")
	cost := float64(d.UnitsPerStake*d.Modes[1].CostX100) / 100
	for i, option := range options {
		plan, gambles := d.Plans[i/(d.Gambles+1)], i%(d.Gambles+1)
		fmt.Fprintf(&b, "| %s | %d | %d | %.6f |\n", plan.Name, gambles, plan.Spins<<gambles, option.survival*option.wins.mean(d.limit())/cost)
	}
	d.payTable(&b)
	return []byte(b.String())
}
