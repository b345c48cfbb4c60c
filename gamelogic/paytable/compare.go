package paytable

import (
	"cmp"
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strings"
)

var (
	factorPattern = regexp.MustCompile(`^\d{1,19}(\.\d{1,18})?$`)
	// lastDigit is the precision of win_x, which cannot express a third of the stake.
	lastDigit = big.NewRat(1, 1_000_000)
)

// Comparison is what a Sample shows about a pay table. Its lists name rows and wins like `3 of "bell"`.
type Comparison struct {
	// Rows is the number of prizes in the table, and ConfirmedRows of those that were paid and never contradicted.
	Rows, ConfirmedRows int
	// ListedWins is the number of wins in the sample, and MatchingWins of those that equal their prize.
	ListedWins, MatchingWins int
	// Mismatches has one win for each row that the game contradicts, in the order of the table.
	Mismatches []Mismatch

	// The other fields say what could not be compared.
	UnseenRows []string // rows that no win confirmed or contradicted
	Unlisted   []string // wins that have no row
	Multiplied []string // rows with wins that are whole multiples of what their steps explain
	Collected  []string // quoted symbols whose values were collected
	Capped     int      // wins below their prize in a step that reached the maximum win
	Unreadable int      // entries without a symbol, a count or an amount
}

// Mismatch is a win that differs from its row of the pay table.
type Mismatch struct {
	Symbol string
	Count  int64
	// PromisedX and PaidX are multiples of the stake, for one way and without a multiplier.
	PromisedX, PaidX string
	// Promised and Paid are the whole win at Stake, after multiplying by Factor for ways and multiplier.
	Promised, Factor string
	Paid, Stake      int64
	Step             Step
}

// A fit is the relation of a win to its row.
type fit int

const (
	differs fit = iota
	equals
	isMultiple // a multiplier that the step does not list would explain it
	isCapped
)

// judgedWin is a win that has a row.
type judgedWin struct {
	*seenWin
	row *row
	fit fit
}

// Compare compares the sample with a pay table. It fails if the table is malformed.
func (s *Sample) Compare(table []SymbolPays) (*Comparison, error) {
	rows, err := parseRows(table)
	if err != nil {
		return nil, err
	}
	c := &Comparison{Rows: len(rows), ListedWins: s.unreadable, Unreadable: s.unreadable}
	var judged []judgedWin
	var unlisted []Combination
	scatter := s.scatterIn(table)
	for _, w := range s.seen {
		c.ListedWins += w.times
		symbol := w.symbol
		if w.scattered {
			symbol = scatter
		}
		switch r := rowFor(rows, symbol, w.count); {
		case w.collects:
			c.Collected = append(c.Collected, fmt.Sprintf("%.60q", w.symbol))
		case r != nil:
			judged = append(judged, judgedWin{w, r, s.fitOf(w.win, r)})
		case w.amount > 0:
			unlisted = append(unlisted, Combination{symbol, w.count})
		}
	}
	slices.Sort(c.Collected)
	c.Unlisted = namesOf(unlisted)
	s.judgeRows(c, rows, judged)
	return c, nil
}

func namesOf(combinations []Combination) (names []string) {
	slices.SortFunc(combinations, func(a, b Combination) int {
		return cmp.Or(cmp.Compare(a.Symbol, b.Symbol), cmp.Compare(a.Count, b.Count))
	})
	for _, x := range slices.Compact(combinations) {
		names = append(names, fmt.Sprintf("%d of %.60q", x.Count, x.Symbol))
	}
	return names
}

// judgeRows adds to c what the wins show about each row.
func (s *Sample) judgeRows(c *Comparison, rows []*row, wins []judgedWin) {
	confirmed := map[*row]bool{}
	multiplied := map[*row]bool{}
	wrong := map[*row]*seenWin{}
	excusesMultiples := hasUnlistedMultipliers(wins)
	for _, w := range wins {
		switch {
		case w.fit == equals:
			confirmed[w.row] = true
			c.MatchingWins += w.times
		case w.fit == isCapped:
			c.Capped += w.times
		case w.fit == isMultiple && excusesMultiples:
			multiplied[w.row] = true
		case wrong[w.row] == nil || w.simplerThan(wrong[w.row]):
			wrong[w.row] = w.seenWin
		}
	}
	for _, r := range rows {
		switch {
		case wrong[r] != nil:
			c.Mismatches = append(c.Mismatches, s.mismatch(wrong[r], r))
		case confirmed[r]:
			c.ConfirmedRows++
		case !multiplied[r]:
			c.UnseenRows = append(c.UnseenRows, r.name())
		}
		if multiplied[r] {
			c.Multiplied = append(c.Multiplied, r.name())
		}
	}
}

// hasUnlistedMultipliers reports whether some combination pays both its prize and multiples of it. In any
// other game, a win of twice its prize shows a wrong pay table.
func hasUnlistedMultipliers(wins []judgedWin) bool {
	type combination struct {
		row   *row
		count int64
	}
	plain := map[combination]bool{}
	for _, w := range wins {
		if w.fit == equals {
			plain[combination{w.row, w.count}] = true
		}
	}
	return slices.ContainsFunc(wins, func(w judgedWin) bool {
		return w.fit == isMultiple && plain[combination{w.row, w.count}]
	})
}

// simplerThan reports whether w is the better example: it has a shorter round, or else a smaller amount.
func (w *seenWin) simplerThan(other *seenWin) bool {
	steps := cmp.Compare(len(w.example.Before.Steps), len(other.example.Before.Steps))
	return cmp.Or(steps, cmp.Compare(w.amount, other.amount)) < 0
}

// fitOf compares a win with its row. A step's multiplier need not apply to all its wins, and may be part of
// their own multipliers already, so a win is right with or without it.
func (s *Sample) fitOf(w win, r *row) fit {
	paid := big.NewRat(w.amount, 1)
	own := w.factor()
	if s.explains(paid, r, own) || s.explains(paid, r, product(own, w.stepMultiplier.factor())) {
		return equals
	}
	promised := s.promised(r, own)
	switch {
	case w.capped && paid.Cmp(product(promised, w.stepMultiplier.factor())) < 0:
		return isCapped
	case promised.Sign() == 0 || paid.Cmp(promised) < 0:
		return differs
	}
	times, _ := new(big.Rat).SetString(new(big.Rat).Quo(paid, promised).FloatString(0))
	if times.Cmp(big.NewRat(1, 1)) > 0 && s.explains(paid, r, product(own, times)) {
		return isMultiple
	}
	return differs
}

// explains reports whether an amount is the row's prize times a factor.
func (s *Sample) explains(paid *big.Rat, r *row, factor *big.Rat) bool {
	allowed := product(lastDigit, big.NewRat(s.stake, 1), factor)
	if !factor.IsInt() { // the game must round such a win to a whole amount
		allowed.Add(allowed, big.NewRat(1, 1))
	}
	gap := new(big.Rat).Sub(paid, s.promised(r, factor))
	return gap.Abs(gap).Cmp(allowed) < 0
}

func (s *Sample) promised(r *row, factor *big.Rat) *big.Rat {
	return product(r.winX, big.NewRat(s.stake, 1), factor)
}

func (s *Sample) mismatch(w *seenWin, r *row) Mismatch {
	factor := w.factor()
	if w.multiplier == "" && !w.scattered {
		factor = product(factor, w.stepMultiplier.factor())
	}
	paidX := big.NewRat(w.amount, s.stake)
	return Mismatch{
		Symbol:    r.symbol,
		Count:     w.count,
		PromisedX: decimal(r.winX),
		PaidX:     decimal(paidX.Quo(paidX, factor)),
		Promised:  decimal(s.promised(r, factor)),
		Factor:    decimal(factor),
		Paid:      w.amount,
		Stake:     s.stake,
		Step:      w.example,
	}
}

// factor returns the win's ways times its own multiplier.
func (w win) factor() *big.Rat { return product(w.ways.factor(), w.multiplier.factor()) }

// factor returns a positive decimal, or else 1.
func (w word) factor() *big.Rat {
	if factorPattern.MatchString(string(w)) {
		if x, _ := new(big.Rat).SetString(string(w)); x.Sign() > 0 {
			return x
		}
	}
	return big.NewRat(1, 1)
}

func product(factors ...*big.Rat) *big.Rat {
	result := big.NewRat(1, 1)
	for _, x := range factors {
		result.Mul(result, x)
	}
	return result
}

// decimal writes up to six decimals, without trailing zeros.
func decimal(x *big.Rat) string {
	return strings.TrimSuffix(strings.TrimRight(x.FloatString(6), "0"), ".")
}
