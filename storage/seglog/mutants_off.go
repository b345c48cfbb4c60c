//go:build !mutants

package seglog

// Deliberate bugs that the chaos suite must detect. They can be enabled only with the
// mutants build tag.
const (
	mutantLostTail    = false
	mutantSkippedSync = false
)
