//go:build !mutants

package storage

// A deliberate bug for mutation testing. It can be enabled only with the mutants build
// tag.
const mutantForgottenTerm = false
