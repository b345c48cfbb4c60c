package journal

import (
	"errors"
	"fmt"
)

// ErrNotFound means that the journal has no record with that sequence number.
var ErrNotFound = errors.New("record not found")

// DivergenceError means that a new record conflicts with one already in the journal.
// The replicas have diverged, and this one must halt.
type DivergenceError struct {
	Shard  uint32
	Seq    uint64
	Reason string
}

// Error implements error.
func (e *DivergenceError) Error() string {
	return fmt.Sprintf("journal of shard %d diverges at sequence %d: %s", e.Shard, e.Seq, e.Reason)
}
