package tune

import (
	"math"
	"slices"
)

// goal is a target of one mode.
type goal struct {
	mode   *mode
	figure Figure
	value  float64
	unit   float64 // the difference in the figure that counts as much as a difference of 1 in the RTP
	slack  float64 // see equation
}

// miss returns how far a figure is from the goal, and half its interval, in the units of the RTP.
func (g goal) miss(figure Interval) (miss, half float64) {
	return math.Abs(figure.Value-g.value) / g.unit, figure.Half / g.unit
}

// isMissed reports whether a miss is too large for any precision to bring the figure within the margin.
func (f *fit) isMissed(miss, half float64) bool { return miss > f.margin/2+half }

// The slack of a goal gives it its priority. An extreme is a goal that cannot be met, and that
// only pulls a figure as far as the others allow.
const (
	rtpSlack     = 1e-10
	otherSlack   = 1e-8
	extremeSlack = 1e-3
	// extremeDistance is how far beyond the target an extreme lies, in the units of the RTP.
	extremeDistance = 20
)

// outlook says what a stage has shown. Its distances are in the units of the RTP.
type outlook struct {
	half    map[*mode]float64 // the widest interval of each mode, widened by the room that its goals leave
	settled bool              // the step is within the noise
	linear  bool              // the step is so short that its effect needs no new measurement
	missed  bool              // a goal is not met after the step
	// certain is the precision at which a miss is believed, because slopes that are still hidden in the noise cannot make up for it.
	certain float64
}

func (o *outlook) widest() (half float64) {
	for _, x := range o.half {
		half = max(half, x)
	}
	return half
}

// step solves for each variant's change, and says what it would achieve.
func (f *fit) step() outlook {
	o := outlook{half: map[*mode]float64{}, settled: true, linear: true, certain: coarse}
	f.changes = nil
	for v, goals := range f.goals {
		var estimates []estimate
		for _, g := range goals {
			estimates = append(estimates, f.estimate(g.mode, v, g.figure))
		}
		var equations []equation
		for i, slopes := range f.tables.clearSlopes(f.shares[v], estimates) {
			g := goals[i]
			equations = append(equations, equation{slopes: slopes, gap: g.value - estimates[i].after(nil).Value, slack: g.slack * g.unit * g.unit})
		}
		change := f.tables.solve(f.shares[v], equations)
		f.changes = append(f.changes, change)
		for k, share := range f.shares[v] {
			// A step that changes a share manyfold was probably cut short, and more will follow.
			next := share + change[k]
			o.settled = o.settled && next <= share*mostFactor/2 && share <= next*mostFactor/2
		}
		for i, g := range goals {
			miss, half := g.miss(g.mode.after(estimates[i], g.figure, change))
			_, measured := g.miss(g.mode.after(estimates[i], g.figure, nil))
			linear := f.curvature(v, g, change, equations[i].slopes) <= f.margin/10
			o.linear = o.linear && linear
			o.settled = o.settled && math.Abs(dot(change, equations[i].slopes))/g.unit <= max(2*measured, coarse/2)
			switch {
			case g.slack == extremeSlack: // the further an end is from the target, the less precise it may be
				distance := max(1, 10*math.Abs(miss-extremeDistance))
				half, measured = half/distance, measured/distance
			case f.isMissed(miss, half):
				o.missed, o.certain = true, min(o.certain, max(coarse/5, miss/40))
			case half <= f.margin:
				half *= f.margin / max(f.margin-miss, f.margin/4)
			}
			// The noise of a long step does not last, because the next stage measures where it ends.
			if !linear || measured > 2*f.margin {
				half = measured
			}
			o.half[g.mode] = max(o.half[g.mode], half)
		}
		for i := 0; i < len(f.modes) && !f.ranging; i++ { // a sheet has the RTP even if it has no target
			m := f.modes[i]
			o.half[m] = max(o.half[m], m.after(f.estimate(m, v, RTP), RTP, nil).Half)
		}
	}
	return o
}

// curvature estimates by how much the slopes misjudge a change, in the units of the RTP. A figure is
// linear in a table that a round draws from once. It is assumed to grow less than exponentially in the others.
func (f *fit) curvature(v int, g goal, change, slopes []float64) float64 {
	var total, own float64
	for _, t := range f.tables {
		effect := math.Abs(dot(change[t.from:t.to], slopes[t.from:t.to])) / g.unit
		total += effect
		if !f.isRepeated(g.mode, v, t) {
			own -= effect * effect
			continue
		}
		own += effect * effect
		// Large changes can cancel out in the slopes, but not in their curvature.
		for k := t.from; k < t.to; k++ {
			if change[k]*change[k] > 0.01*f.shares[v][k] {
				return math.Inf(1)
			}
		}
	}
	return total*total + own
}

// isRepeated reports whether a round of a mode may draw from a table more than once. It does not if
// the winning rounds have one draw each, or none.
func (f *fit) isRepeated(m *mode, v int, t table) bool {
	rows, width := 3*len(m.edges)+1, 1+len(f.shares[v])
	var won, draws float64
	for _, r := range m.replicates {
		for moments := range slices.Chunk(r.sums[v*rows*width:][:(rows-1)*width], 3*width) {
			won, draws = won+moments[width], draws+sum(moments[width+1:][t.from:t.to])
		}
	}
	return draws > 0 && math.Abs(draws-won) > 1e-6*won
}
