package disk

import "time"

// Observer is notified of every commit. Its methods are called concurrently by the
// writer goroutines and must not block.
type Observer interface {
	// FsyncDone reports a durable commit: how long it took, how many records
	// it carried and how many payload bytes.
	FsyncDone(d time.Duration, records int, bytes int)
}

// CommitFunc wraps a commit for fault injection. It may delay the commit, or fail
// before or after it. It must call commit at most once and return any error from it.
// It must stop waiting when Abandon closes abandoned, and must be safe for concurrent
// use.
type CommitFunc func(abandoned <-chan struct{}, commit func() error) error
