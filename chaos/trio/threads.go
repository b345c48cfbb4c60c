package trio

import "runtime"

// Threads triples GOMAXPROCS until the returned function is called. This gives the
// three nodes as many threads as three separate processes would have. Otherwise every
// thread could be blocked in fsync while a CPU is idle. A single client cannot cause
// that, so Threads does nothing if clients is 1.
func Threads(clients int) (restore func()) {
	usual := runtime.GOMAXPROCS(0)
	if clients > 1 {
		runtime.GOMAXPROCS(usual * len(regions))
	}
	return func() { runtime.GOMAXPROCS(usual) }
}
