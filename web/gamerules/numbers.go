package gamerules

import (
	"math"
	"math/big"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/message"
	"golang.org/x/text/number"

	"github.com/edgereel/edgereel/web/languages"
)

const percentDecimals = 4

// Percent formats a fraction as a percentage with up to four decimals.
func Percent(fraction *big.Rat) string {
	text := new(big.Rat).Mul(fraction, big.NewRat(100, 1)).FloatString(percentDecimals)
	return strings.TrimSuffix(strings.TrimRight(text, "0"), ".") + "%"
}

// locale formats numbers with the digits and separators of a language.
type locale struct{ printer *message.Printer }

func localeOf(tag string) locale { return locale{message.NewPrinter(languages.Locale(tag))} }

func (l locale) percent(r ratio) string {
	return l.printer.Sprint(number.Percent(r.Ratio, number.MaxFractionDigits(percentDecimals)))
}

// money formats the whole units and the decimals separately, because a float64 cannot hold every
// amount. The currency's code follows, because x/text does not know where a locale puts the symbol.
func (l locale) money(a amount) string {
	unit := int64(math.Pow10(a.Exponent))
	decimals := l.printer.Sprint(number.Decimal(float64(a.Minor%unit)/float64(unit), number.Scale(a.Exponent)))
	_, zeroBytes := utf8.DecodeRuneInString(decimals)
	return l.printer.Sprint(number.Decimal(a.Minor/unit)) + decimals[zeroBytes:] + " " + a.Currency
}
