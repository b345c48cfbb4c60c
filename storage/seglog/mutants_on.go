//go:build mutants

package seglog

// See mutants_off.go. They are set before the first log is opened, and only read
// after that.
var (
	mutantLostTail    bool
	mutantSkippedSync bool
)

// Mutants returns the switches for this package's deliberate bugs, by name.
func Mutants() map[string]*bool {
	return map[string]*bool{
		"lost-tail":     &mutantLostTail,
		"skipped-fsync": &mutantSkippedSync,
	}
}
