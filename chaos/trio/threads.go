package trio

import "runtime"

// Threads triples GOMAXPROCS until restore is called, so that the three nodes get as
// many threads as three separate processes would. Otherwise every thread could be
// blocked in fsync while a CPU is idle. With a single client the load is too light to
// block them all, so Threads changes nothing.
func Threads(clients int) (restore func()) {
	usual := runtime.GOMAXPROCS(0)
	if clients > 1 {
		runtime.GOMAXPROCS(usual * len(regions))
	}
	return func() { runtime.GOMAXPROCS(usual) }
}
