//go:build mutants

package membership

// See mutants_off.go. It is set before the first node is made, and only read after that.
var mutantNearProbe bool

// Mutants returns the switches for this package's deliberate bugs, by name.
func Mutants() map[string]*bool { return map[string]*bool{"near-probe": &mutantNearProbe} }
