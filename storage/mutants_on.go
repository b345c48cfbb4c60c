//go:build mutants

package storage

// mutantForgottenTerm allows the stored term to decrease.
var mutantForgottenTerm bool

// Mutants returns the switches for this package's deliberate bugs, by name.
func Mutants() map[string]*bool { return map[string]*bool{"forgotten-term": &mutantForgottenTerm} }
