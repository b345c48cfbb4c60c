package hostcheck

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/edgereel/edgereel/cmd/edgereel/internal/finding"
)

const (
	// syncTime bounds the trial, syncs is how many are enough. A commit waits for one, and a
	// disk that is slower than slowSync is felt by every player.
	syncTime = 2 * time.Second
	syncs    = 200
	slowSync = 10 * time.Millisecond
)

// dataFolder is the data folder, or what is there already of the way to it.
func dataFolder(path string) string {
	for {
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			return path
		}
		above := filepath.Dir(path)
		if above == path {
			return path
		}
		path = above
	}
}

// syncSpeed judges what syncTimes gives.
func syncSpeed(took []time.Duration, err error) finding.Finding {
	const check = "disk speed"
	if err != nil {
		return finding.Fail(check, err.Error(), "give this user a folder that it may write, as `data` in node.yaml")
	}
	slices.Sort(took)
	median, longest := took[len(took)/2], took[len(took)-1]
	says := fmt.Sprintf("a write is durable after %s, at most %s", round(median), round(longest))
	if median > slowSync {
		return finding.Warn(check, says, "each spin waits for it: give the node a faster disk, or one of its own")
	}
	return finding.Good(check, says)
}

// syncTimes writes as a log does, and leaves nothing behind.
func syncTimes(folder string) (took []time.Duration, err error) {
	file, err := os.CreateTemp(folder, ".edgereel-check-*")
	if err != nil {
		return nil, fmt.Errorf("write on the node's disk: %w", err)
	}
	defer func() { err = errors.Join(err, file.Close(), os.Remove(file.Name())) }()
	page := make([]byte, 4096)
	for began := time.Now(); len(took) == 0 || len(took) < syncs && time.Since(began) < syncTime; {
		start := time.Now()
		if _, err := file.Write(page); err != nil {
			return nil, fmt.Errorf("write on the node's disk: %w", err)
		}
		if err := file.Sync(); err != nil {
			return nil, fmt.Errorf("write on the node's disk: %w", err)
		}
		took = append(took, time.Since(start))
	}
	return took, nil
}

// round leaves two or three digits, or whole seconds.
func round(d time.Duration) time.Duration {
	unit := time.Microsecond
	for unit < time.Second && d >= 1000*unit {
		unit *= 10
	}
	return d.Round(unit)
}
