package alarms

import "math"

const (
	roundsPerFalseAlarm = 1e12
	// bets is the number of bets, which are 1/2, 1/4 and so on. A volatile game needs a small one.
	bets = 10
	// groupsPerRound counts a round's wallet, its range of stakes and the whole shard.
	groupsPerRound = 3
)

// windowRounds lists how often a group's products restart. The short windows notice a change
// after a long history, and the long ones a small excess.
var windowRounds = [...]uint64{1 << 9, 1 << 12, 1 << 15, 1 << 18, 1 << 21}

// threshold is the logarithm of the product that raises an alarm.
var threshold = math.Log(roundsPerFalseAlarm * bets * groupsPerRound)

// logFactors holds the logarithm of a factor or product for each bet.
type logFactors [bets]float64

// factorsOf returns the factors of a round that has returned the given multiple of the limit.
func factorsOf(ratio float64) (f logFactors) {
	for i := range f {
		f[i] = math.Log1p(math.Ldexp(ratio-1, -1-i))
	}
	return f
}

var lost = factorsOf(0)

// evidence holds the products of one group of rounds.
type evidence struct {
	rounds  uint64
	windows [len(windowRounds)]window
	// idle is true if no round has begun since the detector last discarded groups.
	idle bool
}

type window struct {
	rounds   uint64
	returned float64
	// gain is what the wins have added to the products of rounds that all lost.
	gain logFactors
}

// begin counts a new round as lost, and returns its number.
func (e *evidence) begin() uint64 {
	for i := range e.windows {
		if e.windows[i].rounds == windowRounds[i] {
			e.windows[i] = window{}
		}
		e.windows[i].rounds++
	}
	e.rounds++
	e.idle = false
	return e.rounds
}

// credit adds a step's win to the windows in which its round began.
func (e *evidence) credit(round uint64, returned float64, before, after *logFactors) {
	for i := range e.windows {
		if w := &e.windows[i]; round > e.rounds-w.rounds {
			w.returned += returned
			for b := range w.gain {
				w.gain[b] += after[b] - before[b]
			}
		}
	}
}

// strongest returns the logarithm of the largest product, and its window.
func (e *evidence) strongest() (strength float64, in *window) {
	strength = math.Inf(-1)
	for i := range e.windows {
		w := &e.windows[i]
		for b, gain := range w.gain {
			if s := gain + float64(w.rounds)*lost[b]; s > strength {
				strength, in = s, w
			}
		}
	}
	return strength, in
}
