package studio

import (
	"fmt"
	"io"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/edgereel/edgereel/gamelogic/tune"
	"github.com/edgereel/edgereel/internal/termtext"
)

// TuneReport is what --json prints.
type TuneReport struct {
	Schema   int            `json:"schema"`
	Seed     uint64         `json:"seed"`
	Margin   float64        `json:"margin"`
	Tables   []string       `json:"tables"`   // the Tunable tables that the game has drawn from
	Variants []TunedVariant `json:"variants"` // empty if a target is missed
	Missed   []tune.Missed  `json:"missed"`   // the targets that cannot be met, with the range of each
}

// The values of TunedVariant.Status.
const (
	variantWritten  = "written"
	variantKept     = "kept"
	variantReplaced = "replaced"
)

// TunedVariant is a variant that meets its targets.
type TunedVariant struct {
	Variant      string         `json:"variant"`
	ID           string         `json:"id"`
	Dir          string         `json:"dir"` // has weights.json, par.json and game.wasm
	ModuleDigest string         `json:"module_digest"`
	Status       string         `json:"status"` // written, kept or replaced
	Reason       string         `json:"reason"` // why it was replaced; otherwise empty
	Modes        []tune.Figures `json:"modes"`
}

func (r *TuneReport) print(out io.Writer) {
	if len(r.Missed) > 0 {
		r.printMissed(out)
		return
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "variant\tmode\tRTP\thit frequency\tbonus, 1 in\tmaximum win, 1 in\tSD")
	unreached, rough := false, false
	for _, v := range r.Variants {
		for _, m := range v.Modes {
			fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\t%.2f\n", v.Variant, m.Mode, percentWithin(m.RTP), percentWithin(m.HitFrequency), oddsWithin(m.FeatureOneIn, 1), oddsWithin(m.MaxWinOneIn, 0), m.SD)
			unreached = unreached || m.MaxWinOneIn == nil
			rough = rough || m.MaxWinOneIn != nil && isRough(m.MaxWinOneIn)
		}
	}
	_ = table.Flush() // like the other lines of a report
	fmt.Fprintf(out, "The intervals are at 99%% confidence, with seed %d.\n", r.Seed)
	if rough {
		fmt.Fprintln(out, "Rough odds come from a few wins, and may be off severalfold. A smaller --margin improves them.")
	}
	if unreached {
		fmt.Fprintln(out, "A maximum win was never reached, so its sheet has no odds for it. Lower max_win_x, or make large wins likelier.")
	}
	fmt.Fprintln(out)
	for _, v := range r.Variants {
		because := ""
		if v.Status == variantReplaced {
			because = ", because " + v.Reason
		}
		fmt.Fprintf(out, "%-10s %s, game %s%s\n", v.Status, v.Dir, v.ID, because)
	}
	if slices.ContainsFunc(r.Variants, func(v TunedVariant) bool { return v.Status == variantReplaced }) {
		fmt.Fprintln(out, "note       If a replaced variant was released, push the new one only under a higher version.")
	}
	dir := r.Variants[0].Dir
	fmt.Fprintf(out, "next       edgereel studio check %s --par %s\n", termtext.ShellWord(filepath.Join(dir, "game.wasm")), termtext.ShellWord(filepath.Join(dir, "par.json")))
}

func (r *TuneReport) printMissed(out io.Writer) {
	fmt.Fprintln(out, "Nothing was written, because these targets cannot be met.")
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "variant\tmode\tfigure\ttarget\tlowest\thighest\tother targets")
	for _, m := range r.Missed {
		target, low, high := fmt.Sprintf("%.6g%%", 100*m.Value), percentWithin(m.Low), percentWithin(m.High)
		if m.Figure == tune.Feature {
			target, low, high = fmt.Sprintf("%g", m.Value), oddsWithin(&m.Low, 1), oddsWithin(&m.High, 1)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n",
			m.Variant, m.Mode, m.Figure, target, low, high, otherTargets(m))
	}
	_ = table.Flush() // like the other lines of a report
	if len(r.Tables) == 0 {
		fmt.Fprintln(out, "The game draws from no Tunable table, so no weight can change. docs/studio/slot.md shows how to add one.")
		return
	}
	fmt.Fprintf(out, "Change these targets or set them to any, change the pays or a mode's price, or widen the choice in the Tunable tables: %s.\n", strings.Join(r.Tables, ", "))
}

// otherTargets says which of its variant's other targets a range keeps.
func otherTargets(m tune.Missed) string {
	if len(m.Dropped) == 0 {
		return "all kept"
	}
	var names []string
	for _, t := range m.Dropped {
		names = append(names, fmt.Sprintf("%s of %s", t.Figure, t.Mode))
	}
	return "drops " + strings.Join(names, ", ")
}

func percentWithin(x tune.Interval) string {
	return fmt.Sprintf("%.3f%% ± %.3f", 100*x.Value, 100*x.Half)
}

func isRough(odds *tune.Interval) bool { return odds.Half > odds.Value/2 }

func oddsWithin(x *tune.Interval, decimals int) string {
	if x == nil || x.Value > 1e14 {
		return "never"
	}
	if digit := math.Pow10(int(math.Log10(x.Value))); isRough(x) {
		return fmt.Sprintf("roughly %.0f", math.Round(x.Value/digit)*digit)
	}
	return fmt.Sprintf("%.*f ± %.*f", decimals, x.Value, decimals, x.Half)
}
