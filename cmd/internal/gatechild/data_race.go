//go:build race

package gatechild

// dataLimit disables the memory limit under the race detector, which maps many times
// more memory than the program uses.
func dataLimit(uint64) uint64 { return ^uint64(0) }
