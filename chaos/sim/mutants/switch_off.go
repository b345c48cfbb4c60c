//go:build !mutants

package mutants

import "errors"

// Switch always returns an error, because this build contains no mutants.
func Switch(string) error {
	return errors.New("this binary contains no mutants; build it with the tag mutants")
}
