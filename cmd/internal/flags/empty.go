package flags

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// mayBeEmpty lists the optional texts and positions that scripts pass on as they get them. No
// protection, scope or amount depends on them.
var mayBeEmpty = []string{
	"--reason", "--person", "--cursor", "--client-seed", "--language", "--lobby-url", "--cashier-url", "--casino-token", "--expired-token", "--home-region",
}

// RefuseEmpty returns an error for an empty argument, which usually comes from an unset shell
// variable. A command would treat it as omitted, and fall back to a wider scope or skip a check.
func RefuseEmpty(args []string) error {
	for i, arg := range args {
		flag, value, hasValue := strings.Cut(arg, "=")
		if arg == "" && i > 0 {
			flag, hasValue = args[i-1], !strings.Contains(args[i-1], "=")
		}
		isEmptyFlag := hasValue && value == "" && strings.HasPrefix(flag, "--")
		switch {
		case isEmptyFlag && !slices.Contains(mayBeEmpty, flag):
			return fmt.Errorf("the value after %s is empty: give one, or omit the flag", flag)
		case arg == "" && !isEmptyFlag:
			return errors.New("an argument is empty: give it a value, or omit it")
		}
	}
	return nil
}
