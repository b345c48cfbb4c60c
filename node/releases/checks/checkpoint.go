package checks

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/edgereel/edgereel/internal/durable"
)

// A checkpoint file holds the SHA-256 of the gate's state, followed by that state.

// orphanAge is the age from which a checkpoint is assumed to belong to a check that ended
// while this node was down. A starting node cannot tell from its registry, which may lag.
const orphanAge = 7 * 24 * time.Hour

func (r *Runner) checkpointPath(attempt string) string {
	return filepath.Join(r.Dir, fmt.Sprintf("%x", sha256.Sum256([]byte(attempt))))
}

func (r *Runner) saveCheckpoint(attempt string, state []byte) error {
	if err := durable.MakeDirs(r.Dir); err != nil {
		return err
	}
	sum := sha256.Sum256(state)
	return durable.WriteFile(r.checkpointPath(attempt), append(sum[:], state...), 0o600)
}

// loadCheckpoint returns the saved state, or nil if it is missing or corrupt.
func (r *Runner) loadCheckpoint(attempt string) []byte {
	file, err := os.ReadFile(r.checkpointPath(attempt))
	if err != nil {
		return nil
	}
	return stateOf(file)
}

// stateOf returns the state in a checkpoint file, or nil if the checksum does not match.
func stateOf(file []byte) []byte {
	state := file[min(len(file), sha256.Size):]
	if sum := sha256.Sum256(state); !bytes.HasPrefix(file, sum[:]) {
		return nil
	}
	return state
}

func (r *Runner) removeCheckpoint(attempt string) {
	_ = os.Remove(r.checkpointPath(attempt)) // short checks have none, and removeOrphans retries
}

func (r *Runner) removeOrphans() {
	entries, _ := os.ReadDir(r.Dir) // the first checkpoint creates the directory
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && time.Since(info.ModTime()) > orphanAge {
			_ = os.Remove(filepath.Join(r.Dir, entry.Name())) // the next start retries
		}
	}
}
