package journal

import (
	"fmt"
	"log/slog"
	"sync"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// journalStatus records whether a journal has failed or is closed, and what its recovery did.
type journalStatus struct {
	logger  *slog.Logger
	shape   segmentShape
	onFatal func(error)

	mu     sync.Mutex
	failed error
	closed bool
	report disk.Report
}

func (st *journalStatus) refused() error {
	st.mu.Lock()
	defer st.mu.Unlock()
	if st.closed {
		return disk.ErrClosed
	}
	if st.failed != nil {
		return fmt.Errorf("%w: %w", disk.ErrFailed, st.failed)
	}
	return nil
}

// fail makes the journal reject all later writes, and returns err wrapped in
// ErrFailed.
func (st *journalStatus) fail(err error) error {
	st.mu.Lock()
	first := st.failed == nil && !st.closed
	if first {
		st.failed = err
	}
	st.mu.Unlock()
	if first {
		st.logger.Error("journal write failed, rejecting all further writes", "shard", st.shape.shard, "error", err)
		if st.onFatal != nil {
			st.onFatal(err)
		}
	}
	return fmt.Errorf("%w: %w", disk.ErrFailed, err)
}

// failOn calls fail unless err is nil.
func (st *journalStatus) failOn(err error) error {
	if err != nil {
		return st.fail(err)
	}
	return nil
}

func (st *journalStatus) isClosed() bool {
	st.mu.Lock()
	defer st.mu.Unlock()
	return st.closed
}

func (st *journalStatus) markClosed() (wasOpen bool) {
	st.mu.Lock()
	defer st.mu.Unlock()
	wasOpen = !st.closed
	st.closed = true
	return wasOpen
}

// note logs a step of recovery and adds it to the report.
func (st *journalStatus) note(torn int, msg string, args ...any) {
	st.logger.Warn(msg, args...) //nolint:sloglint // the callers' messages are constants
	st.mu.Lock()
	defer st.mu.Unlock()
	st.report.Add(torn, msg, args...)
}

// currentReport implements [Journal.Report].
func (st *journalStatus) currentReport() disk.Report {
	st.mu.Lock()
	defer st.mu.Unlock()
	return st.report
}
