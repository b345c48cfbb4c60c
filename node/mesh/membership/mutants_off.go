//go:build !mutants

package membership

// mutantNearProbe is a deliberate bug for mutation testing. It is a variable only in
// builds with the tag mutants.
const mutantNearProbe = false
