package reconcile

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

	"github.com/edgereel/edgereel/internal/casino/pam"
	"github.com/edgereel/edgereel/wallet"
)

var (
	// writtenAmount finds the digits between any signs, parentheses and currency symbols. The id
	// gives the direction, and casinos disagree about which one is negative.
	writtenAmount = regexp.MustCompile(`^(?:[-+−(\p{Sc}\p{Zs}]|[A-Z]{3}|[A-Z]{1,2}\$)*([.,]?\d(?:[\d.,'’\p{Zs}]*\d)?)(?:[-)\p{Sc}\p{Zs}]|[A-Z]{3})*$`)
	groupSpace    = regexp.MustCompile(`['’\p{Zs}]`)
	// numberWith matches the numbers that are valid with each decimal mark.
	numberWith = map[string]*regexp.Regexp{
		".": regexp.MustCompile(`^(\d*|[1-9]\d{0,2}([, ]\d{2,3})*[, ]\d{3})(\.\d+)?$`),
		",": regexp.MustCompile(`^(\d*|[1-9]\d{0,2}([. ]\d{3})+)(,\d+)?$`),
	}
)

// setAmounts parses the rows' amounts. Unless mark is set, the first amount that is valid with
// only one decimal mark decides for the whole file, so that 1,500 is never guessed.
func setAmounts(rows []Row, written []string, mark string) error {
	numbers := make([]string, len(rows))
	for i, text := range written {
		match := writtenAmount.FindStringSubmatch(text)
		if match == nil {
			return fmt.Errorf("line %d: %.40q is not an amount: write a plain number such as 12.50", rows[i].Line, text)
		}
		numbers[i] = groupSpace.ReplaceAllString(match[1], " ")
		if mark != "" {
			continue
		}
		if point, comma := numberWith["."].MatchString(numbers[i]), numberWith[","].MatchString(numbers[i]); point && !comma {
			mark = "."
		} else if comma && !point {
			mark = ","
		}
	}
	for i, number := range numbers {
		switch {
		case mark == "" && strings.ContainsAny(number, ".,"):
			return fmt.Errorf("line %d: %.40q could have decimals or thousands: pass --decimal-mark point or --decimal-mark comma", rows[i].Line, written[i])
		case mark != "" && !numberWith[mark].MatchString(number):
			return fmt.Errorf("line %d: %.40q is not an amount with the decimal mark %q: write all amounts in the same way", rows[i].Line, written[i], mark)
		}
		whole, fraction := number, ""
		if mark != "" {
			whole, fraction, _ = strings.Cut(number, mark)
		}
		rows[i].amount = json.Number("0" + ungrouped.Replace(whole) + "." + fraction + "0")
	}
	return nil
}

var ungrouped = strings.NewReplacer(".", "", ",", "", " ", "")

// isLoss reports whether a row is a win of 0.
func isLoss(r Row) bool {
	return r.Kind == wallet.ItemWin && strings.Trim(string(r.amount), "0.") == ""
}

// minor returns a row's amount in the minor units of its currency.
func (r *Row) minor(currency wallet.Currency) (int64, error) {
	if r.inMinor {
		currency.Exponent = 0
	}
	minor, exact, err := pam.ParseAmount(r.amount, currency.Exponent)
	if err != nil || !exact {
		return 0, fmt.Errorf("line %d: the amount is not a whole number of minor units of %s: check the currency and the decimal mark", r.Line, currency.Code)
	}
	return minor, nil
}
