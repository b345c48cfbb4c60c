// Package paytable compares the pay table of a game's rules with the wins that its steps list.
// docs/reference/game-checks.md#pay-table describes the comparison.
package paytable

import (
	"fmt"
	"math"
	"math/big"
	"regexp"
	"strconv"
)

var (
	countPattern = regexp.MustCompile(`^(\d{1,3})(?:(\+)|-(\d{1,3}))?$`)
	winPattern   = regexp.MustCompile(`^\d{1,9}(\.\d{1,6})?$`)
)

// SymbolPays is one symbol's part of a pay table.
type SymbolPays struct {
	Symbol string `json:"symbol"`
	Pays   []Pay  `json:"pays"`
}

// Pay is one prize.
type Pay struct {
	Count string `json:"count"` // such as "3", "8-9" or "10+"
	WinX  string `json:"win_x"` // a decimal multiple of the stake
}

// Malformed reports whether the count or the prize cannot be read.
func (p Pay) Malformed() bool {
	return !countPattern.MatchString(p.Count) || !winPattern.MatchString(p.WinX)
}

// row is a parsed Pay.
type row struct {
	Pay
	symbol      string
	least, most int64
	winX        *big.Rat
}

func (r *row) name() string { return fmt.Sprintf("%s of %q", r.Count, r.symbol) }

func parseRows(table []SymbolPays) ([]*row, error) {
	var rows []*row
	for i, symbol := range table {
		for _, pay := range symbol.Pays {
			if pay.Malformed() {
				return nil, fmt.Errorf("pay_table[%d] has a malformed count or win_x", i)
			}
			rows = append(rows, newRow(symbol.Symbol, pay))
		}
	}
	return rows, nil
}

// newRow parses a pay that is not malformed.
func newRow(symbol string, pay Pay) *row {
	r := &row{Pay: pay, symbol: symbol}
	r.winX, _ = new(big.Rat).SetString(pay.WinX)
	parts := countPattern.FindStringSubmatch(pay.Count)
	r.least, _ = strconv.ParseInt(parts[1], 10, 64)
	switch {
	case parts[2] == "+":
		r.most = math.MaxInt64
	case parts[3] != "":
		r.most, _ = strconv.ParseInt(parts[3], 10, 64)
	default:
		r.most = r.least
	}
	return r
}

// rowFor returns the row that a player would read for a win, or nil. Of rows that overlap, such as
// "5+" and "8+", that is the one that starts highest. Of those, it is the one that promises most.
func rowFor(rows []*row, symbol string, count int64) (best *row) {
	for _, r := range rows {
		switch {
		case count < r.least || count > r.most || r.symbol != symbol:
		case best == nil || r.least > best.least:
			best = r
		case r.least == best.least && r.winX.Cmp(best.winX) > 0:
			best = r
		}
	}
	return best
}
