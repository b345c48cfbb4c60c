//go:build mutants

package gateway

// See mutants_off.go. This variable is set before the first node is created.
var mutantDroppedBlock bool

// Mutants returns the switches for this package's deliberate bugs, by name.
func Mutants() map[string]*bool { return map[string]*bool{"dropped-block": &mutantDroppedBlock} }
