package pam

import (
	"encoding/json"
	"fmt"
	"math/big"
	"regexp"
	"strconv"
	"strings"
)

// decimals is the precision of the protocol's amounts, unless their currency has more.
const decimals = 6

// numberPattern limits the size of a number, so that parsing it is cheap.
var numberPattern = regexp.MustCompile(`^-?[0-9]{1,30}(\.[0-9]{1,60})?([eE][-+]?[0-9]{1,2})?$`)

// ParseAmount converts a decimal number of major units to minor units. It first rounds to six
// decimals, or to the currency's if it has more, because a wallet that uses floating point writes 1002.7 as
// 1002.6999999999999. It then rounds towards zero, and exact reports whether that lost nothing.
func ParseAmount(number json.Number, exponent uint8) (minor int64, exact bool, err error) {
	var value big.Rat
	if !numberPattern.MatchString(string(number)) {
		return 0, false, fmt.Errorf("%.40q is not an amount", string(number))
	}
	value.SetString(string(number))
	whole, fraction, _ := strings.Cut(value.FloatString(max(decimals, int(exponent))), ".")
	if minor, err = strconv.ParseInt(whole+fraction[:exponent], 10, 64); err != nil {
		return 0, false, fmt.Errorf("the amount %.40s does not fit into 64 bits", string(number))
	}
	return minor, strings.Trim(fraction[exponent:], "0") == "", nil
}
