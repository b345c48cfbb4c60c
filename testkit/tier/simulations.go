package tier

import (
	"runtime"
)

// Simulations is InMemory for a package whose tests run in virtual time. It also uses one
// thread, which saves CPU time.
// The -cpu flag overrides the number of threads.
func Simulations(tests Suite) Suite {
	runtime.GOMAXPROCS(1)
	return InMemory(tests)
}
