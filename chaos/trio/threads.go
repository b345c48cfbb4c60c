package trio

import "runtime"

// Threads triples GOMAXPROCS, to match three separate node processes, until restore is
// called. Otherwise the three nodes could occupy every thread with fsync calls while a
// CPU is idle. A single client generates too little load for that, so Threads changes
// nothing in that case.
func Threads(clients int) (restore func()) {
	usual := runtime.GOMAXPROCS(0)
	if clients > 1 {
		runtime.GOMAXPROCS(usual * len(regions))
	}
	return func() { runtime.GOMAXPROCS(usual) }
}
