package reconcile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/wallet"
)

var (
	// writtenAmount finds the digits and the exponent between any signs, parentheses and currency
	// symbols. The id gives the direction, and casinos disagree about which one is negative.
	writtenAmount = regexp.MustCompile(`^(?:[-+−(\p{Sc}\p{Zs}]|[A-Z]{3,}|[A-Z]{1,2}\$)*([.,]?\d(?:[\d.,'’\p{Zs}]*\d)?)(?:[eE]([-+]?0?\d{1,2}))?(?:[-)\p{Sc}\p{Zs}]|[A-Z]{3,})*$`)
	currencyCode  = regexp.MustCompile(`[A-Z]{3,}`)
	groupSpace    = regexp.MustCompile(`['’\p{Zs}]`)
	// numberWith matches the numbers that are valid with each decimal mark.
	numberWith = map[string]*regexp.Regexp{
		".": regexp.MustCompile(`^(\d*|[1-9]\d{0,2}([, ]\d{2,3})*[, ]\d{3})(\.\d+)?$`),
		",": regexp.MustCompile(`^(\d*|[1-9]\d{0,2}([. ]\d{3})+)(,\d+)?$`),
	}
)

// readAmount returns a row's amount as it is written, and sets the row's unit.
func (f *File) readAmount(h *header, cells []string, row *Row) (string, error) {
	written := func(role string) string { return withoutOddCode(h.cell(cells, role), row.Currency) }
	if h.has(roleAmount) {
		row.inMinor = h.inMinor(roleAmount)
		return written(roleAmount), nil
	}
	side, other := roleDebit, roleCredit
	if isNoAmount(written(side)) {
		side, other = other, side
	}
	switch {
	case isNoAmount(written(side)):
		return "0", nil
	case !isNoAmount(written(other)):
		return "", errors.New("it has both a debit and a credit: export one row for each transaction, or pass --column amount=HEADING")
	case row.Kind != wallet.ItemCancel: // which may be a negative bet
		betSide := side
		if row.Kind == wallet.ItemWin {
			betSide = other
		}
		if f.betSide = cmp.Or(f.betSide, betSide); f.betSide != betSide {
			return "", fmt.Errorf("this %s is a %s, which contradicts the earlier rows: ask the casino which of them it has booked in the wrong direction", row.Kind, side)
		}
	}
	row.inMinor = h.inMinor(side)
	return written(side), nil
}

// withoutOddCode removes the row's currency from an amount if [writtenAmount] would not recognize
// that code, because it has a digit or only two letters.
func withoutOddCode(text, code string) string {
	if currencyCode.FindString(code) == code || !wallet.ValidCurrencyCode(code) {
		return text
	}
	return strings.TrimSpace(strings.Replace(text, code, "", 1))
}

func isNoAmount(text string) bool {
	match := writtenAmount.FindStringSubmatch(text)
	return text == "" || text == "-" || match != nil && isZero(match[1])
}

func isZero(digits string) bool { return !strings.ContainsAny(digits, "123456789") }

// setAmounts parses the rows' amounts. Unless mark is set, the first amount that is valid with
// only one decimal mark decides for the whole file, so that 1,500 is never guessed.
func setAmounts(rows []Row, written []string, mark string) error {
	numbers := make([]string, len(rows))
	for i, text := range written {
		match := writtenAmount.FindStringSubmatch(text)
		if match == nil {
			return fmt.Errorf("line %d: %.40q is not an amount: write a plain number such as 12.50, or pass --column amount=HEADING", rows[i].Line, text)
		}
		if code := currencyCode.FindString(text); code != "" {
			if rows[i].Currency = cmp.Or(rows[i].Currency, code); rows[i].Currency != code {
				return fmt.Errorf("line %d: %.40q is not in the row's currency %.20s: pass --column amount=HEADING or --column currency=HEADING", rows[i].Line, text, rows[i].Currency)
			}
		}
		numbers[i] = groupSpace.ReplaceAllString(match[1], " ")
		rows[i].scientific = match[2] != ""
		rows[i].power, _ = strconv.Atoi(match[2]) // 0 if there is none
		if mark != "" {
			continue
		}
		// A number with an exponent has no thousands.
		switch point, comma := numberWith["."].MatchString(numbers[i]), numberWith[","].MatchString(numbers[i]); {
		case point && !comma, rows[i].scientific && strings.Contains(numbers[i], "."):
			mark = "."
		case comma && !point, rows[i].scientific && strings.Contains(numbers[i], ","):
			mark = ","
		}
	}
	for i, number := range numbers {
		switch {
		case mark == "" && strings.ContainsAny(number, ".,"):
			return fmt.Errorf("line %d: %.40q could have decimals or thousands: pass --decimal-mark point or --decimal-mark comma", rows[i].Line, written[i])
		case mark != "" && !numberWith[mark].MatchString(number), rows[i].scientific && strings.ContainsAny(strings.Replace(number, mark, "", 1), "., "):
			return fmt.Errorf("line %d: %.40q is not an amount with the decimal mark %q: check --decimal-mark, and write all amounts in the same way", rows[i].Line, written[i], mark)
		}
		whole, fraction := number, ""
		if mark != "" {
			whole, fraction, _ = strings.Cut(number, mark)
		}
		rows[i].amount, rows[i].decimals = "0"+ungrouped.Replace(whole)+"."+fraction+"0", len(fraction)-rows[i].power
	}
	return nil
}

var ungrouped = strings.NewReplacer(".", "", ",", "", " ", "")

// isLoss reports whether a row is a win of 0.
func isLoss(r Row) bool {
	return r.Kind == wallet.ItemWin && isZero(r.amount)
}

// minor returns a row's amount in the minor units of its currency.
func (r *Row) minor(currency wallet.Currency) (int64, error) {
	if r.inMinor {
		currency.Exponent = 0
	}
	minor, exact, err := pam.ParseAmount(json.Number(r.amount+"e"+strconv.Itoa(r.power)), currency.Exponent)
	if err != nil || !exact {
		return 0, fmt.Errorf("line %d: the amount is too large, or is not a whole number of minor units of %s: check the currency and --decimal-mark", r.Line, currency.Code)
	}
	return minor, nil
}

const mayBeRounded = "Amounts with exponents were compared as written, but some lack digits that a spreadsheet may have rounded away. Use the casino's original file, or export plain numbers."
