package secretfile

import "sync"

// Use is one read of a wrapped file. It holds nothing secret.
type Use struct {
	Path string
	// Provider is the name of the provider that unwrapped the file's data key.
	Provider string
	// Remembered is true if the data key came from the cache, so the provider's audit
	// log does not show this read.
	Remembered bool
}

// watchers is a set of *func(Use). Like the data key cache, it is process-wide.
var watchers sync.Map

// Watch calls tell for each file that Read unwraps in this process, until stop is
// called. tell runs on the reader's goroutine. Probe and Write return no secrets and
// are not reported.
func Watch(tell func(Use)) (stop func()) {
	watchers.Store(&tell, nil)
	return func() { watchers.Delete(&tell) }
}

func (u Use) tell() {
	for watcher := range watchers.Range {
		if tell, ok := watcher.(*func(Use)); ok {
			(*tell)(u)
		}
	}
}
