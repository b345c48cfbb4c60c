package hostcheck

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
)

const (
	// The disk test stops when it reaches the time limit (syncTime) or the limit on
	// fsync calls (syncs). Every commit waits for an fsync, so players notice if an
	// fsync takes longer than slowSync.
	syncTime = 2 * time.Second
	syncs    = 200
	slowSync = 10 * time.Millisecond
)

// dataFolder returns the given directory if it exists, and otherwise its nearest
// existing ancestor.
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

// syncSpeed turns the measured fsync latencies into a finding.
func syncSpeed(took []time.Duration, err error) finding.Finding {
	const check = "disk speed"
	if err != nil {
		return finding.Fail(check, err.Error(), "set `data` in node.yaml to a directory that this user can write to")
	}
	slices.Sort(took)
	median, longest := took[len(took)/2], took[len(took)-1]
	says := fmt.Sprintf("fsync latency: median %s, maximum %s", round(median), round(longest))
	if median > slowSync {
		return finding.Warn(check, says, "use a faster disk or a dedicated one: every spin waits for an fsync")
	}
	return finding.Good(check, says)
}

// syncTimes measures the latency of appending to a temporary file and syncing it.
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

// round rounds d to three significant digits. The rounding unit is at least a
// microsecond and at most a second.
func round(d time.Duration) time.Duration {
	unit := time.Microsecond
	for unit < time.Second && d >= 1000*unit {
		unit *= 10
	}
	return d.Round(unit)
}
