//go:build faults

package inject

import (
	"sync/atomic"

	"github.com/edgereel/edgereel/storage"
)

// tornFS wraps the node's log directory so that a write can be torn.
type tornFS struct {
	storage.FS
	// If torn is set, the next write stops halfway and calls die, which terminates the
	// process.
	torn atomic.Bool
	die  func()
}

func (t *tornFS) Open(name string, create bool) (storage.File, error) {
	f, err := t.FS.Open(name, create)
	if err != nil {
		return nil, err
	}
	return tornFile{f, t}, nil
}

type tornFile struct {
	storage.File
	fs *tornFS
}

// WriteAt writes b. If a torn write is armed, it writes only half of b and terminates
// the process.
func (f tornFile) WriteAt(b []byte, at int64) (int, error) {
	if len(b) > 1 && f.fs.torn.CompareAndSwap(true, false) {
		n, err := f.File.WriteAt(b[:len(b)/2], at)
		f.fs.die()
		return n, err
	}
	return f.File.WriteAt(b, at)
}
