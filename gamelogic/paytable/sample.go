package paytable

import (
	"slices"

	"github.com/edgereel/edgereel/gamelogic/roundscript"
)

// maxDifferentWins limits the memory of a Sample.
const maxDifferentWins = 100_000

// win is an entry of a list of wins, with all that can explain its amount.
type win struct {
	symbol        string
	count, amount int64
	// The factors are empty if the step does not give them.
	ways, multiplier, stepMultiplier word

	collects  bool // it pays the values of money symbols
	capped    bool // its step reached the maximum win
	scattered bool // it is a scatter_win, which names no symbol
}

// Step is a step that was played, and the way to it.
type Step struct {
	// Before has the round's earlier steps. Several Steps may share them.
	Before roundscript.Round
	Last   roundscript.Step
}

// Round returns the round up to and including the step.
func (s Step) Round() roundscript.Round {
	round := s.Before
	round.Steps = append(slices.Clip(round.Steps), s.Last)
	return round
}

// seenWin is a win with its number of occurrences, and the one that has the shortest round.
type seenWin struct {
	win
	times   int
	example Step
}

// Combination is a number of one symbol that has won.
type Combination struct {
	Symbol string
	Count  int64
}

// Sample collects the wins that steps list. It is not safe for concurrent use.
type Sample struct {
	stake      int64
	seen       []*seenWin // in the order of their first occurrence
	byWin      map[win]*seenWin
	unreadable int

	// scatters has the symbols that fit every scatter_win so far, if sawScatter is set.
	scatters   []word
	sawScatter bool
}

// NewSample returns an empty Sample for presentations whose amounts refer to the given stake.
func NewSample(stake int64) *Sample {
	return &Sample{stake: stake, byWin: map[win]*seenWin{}}
}

// Add reads the presentation of a step, and returns the combinations that it lists.
func (s *Sample) Add(text []byte, step Step) (listed []Combination) {
	p := decode[presentation](text)
	if p.Version != "1" {
		return nil
	}
	add := func(e entry, scattered bool) {
		w, readable := p.read(e)
		w.scattered = scattered
		if !readable || !s.remember(w, step) {
			s.unreadable++
		} else if !w.collects {
			listed = append(listed, Combination{w.symbol, w.count})
		}
	}
	for _, e := range p.entries() {
		add(e, false)
	}
	if e, found := p.scatterEntry(); found {
		s.narrowScatters(p.possibleScatters())
		add(e, true)
	}
	return listed
}

// remember returns false if there is no room for the win.
func (s *Sample) remember(w win, step Step) bool {
	seen := s.byWin[w]
	if seen == nil {
		if len(s.seen) == maxDifferentWins {
			return false
		}
		seen = &seenWin{win: w, example: step}
		s.byWin[w] = seen
		s.seen = append(s.seen, seen)
	}
	seen.times++
	if len(step.Before.Steps) < len(seen.example.Before.Steps) {
		seen.example = step
	}
	return true
}

func (s *Sample) narrowScatters(possible []word) {
	if s.sawScatter {
		possible = slices.DeleteFunc(possible, func(symbol word) bool { return !slices.Contains(s.scatters, symbol) })
	}
	s.scatters = possible
	s.sawScatter = true
}

// scatterIn returns the symbol of the pay table that a scatter_win is for.
func (s *Sample) scatterIn(table []SymbolPays) string {
	named := slices.ContainsFunc(table, func(x SymbolPays) bool { return x.Symbol == scatterSymbol })
	if named || len(s.scatters) != 1 {
		return scatterSymbol
	}
	return string(s.scatters[0])
}
