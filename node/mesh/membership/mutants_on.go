//go:build mutants

package membership

// mutantNearProbe enables a deliberate bug for mutation testing. It is set before the
// first node is created and is read-only afterwards.
var mutantNearProbe bool

// Mutants returns the switches for this package's deliberate bugs, by name.
func Mutants() map[string]*bool { return map[string]*bool{"near-probe": &mutantNearProbe} }
