package secretfile

import "sync"

// Use is one read of a wrapped file. It holds nothing secret.
type Use struct {
	Path string
	// Provider is the name of the one that unwrapped the file's data key.
	Provider string
	// Remembered means that it did so earlier, and was not asked again: its own log shows nothing.
	Remembered bool
}

// watchers has a *func(Use) as each key. It belongs to the process, as the data keys do.
var watchers sync.Map

// Watch tells of each wrapped file that Read unwraps in this process, until stop is called.
// tell runs in the reader's goroutine. Probe and Write hand out no secret, and tell nothing.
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
