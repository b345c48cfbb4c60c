//go:build !mutants

package membership

// mutantNearProbe is a seeded fault: a constant here, a switch in a build with the tag mutants.
const mutantNearProbe = false
