package tier

import (
	"runtime"
	"runtime/debug"
)

// Simulations is InMemory for a package whose tests run in virtual time. It also uses one
// thread and less garbage collection, which saves a third of their CPU time.
// The -cpu flag overrides the number of threads.
func Simulations(tests Suite) Suite {
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(400)
	return InMemory(tests)
}
