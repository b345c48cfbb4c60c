package telemetry

import (
	"context"
	"io"
	"log/slog"
	"slices"
	"sync"
	"time"
)

const (
	// maxQueuedBytes holds the lines of about fifty failovers.
	maxQueuedBytes = 1 << 20
	// lastLinesBytes is how much of a backlog FlushLog keeps for a slow reader.
	lastLinesBytes = 16 << 10
	// flushPatience limits each of the two waits of FlushLog.
	flushPatience = time.Second
)

// logQueue writes log lines in the background, so that a full pipe cannot block the goroutine that
// logs. It drops the oldest lines first, because the newest say why a node exits.
type logQueue struct {
	out     io.Writer
	metrics *Metrics
	// gaps writes to out directly, for the line that replaces dropped ones.
	gaps slog.Handler

	mu    sync.Mutex
	lines [][]byte
	bytes int
	// unreported counts the dropped lines that the log does not mention yet.
	unreported int
	// drained is closed when the writing goroutine ends. It is nil while there is none.
	drained chan struct{}
}

// Write queues one line.
func (q *logQueue) Write(line []byte) (int, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.lines, q.bytes = append(q.lines, slices.Clone(line)), q.bytes+len(line)
	q.shorten(maxQueuedBytes)
	if q.drained == nil {
		q.drained = make(chan struct{})
		go q.drain()
	}
	return len(line), nil
}

// shorten always keeps the newest line. The caller holds mu.
func (q *logQueue) shorten(toBytes int) {
	for q.bytes > toBytes && len(q.lines) > 1 {
		q.pop()
		q.unreported++
		q.metrics.outside.droppedLines.WithLabelValues().Inc()
	}
}

func (q *logQueue) pop() (line []byte) {
	line, q.lines[0] = q.lines[0], nil
	q.lines, q.bytes = q.lines[1:], q.bytes-len(line)
	return line
}

// next returns the oldest line and the number of lines lost before it, or nil if the queue is empty.
// lost is the part of the previous result that the log has not taken.
func (q *logQueue) next(lost int) (line []byte, gap int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.unreported += lost; len(q.lines) == 0 {
		close(q.drained)
		q.drained = nil
		return nil, 0
	}
	gap, q.unreported = q.unreported, 0
	return q.pop(), gap
}

func (q *logQueue) drain() {
	for line, gap := q.next(0); line != nil; line, gap = q.next(gap) {
		done := q.metrics.Uses("log")
		if gap > 0 {
			notice := slog.NewRecord(time.Now(), slog.LevelWarn, "log lines were dropped, because the log's destination did not take them", 0)
			notice.AddAttrs(slog.Int("lines", gap))
			if q.gaps.Handle(context.Background(), notice) == nil {
				gap = 0
			}
		}
		_, err := q.out.Write(line)
		if done(err); err != nil {
			gap++
			q.metrics.outside.droppedLines.WithLabelValues().Inc()
		}
	}
}

// await reports whether the queue has drained within flushPatience.
func (q *logQueue) await() bool {
	q.mu.Lock()
	drained := q.drained
	q.mu.Unlock()
	if drained == nil {
		return true
	}
	select {
	case <-drained:
		return true
	case <-time.After(flushPatience):
		return false
	}
}

// FlushLog waits up to two seconds for the lines that Config.QueueLog has queued. A slow reader gets
// the last lines instead of the whole backlog.
func (t *Telemetry) FlushLog() {
	if q := t.queue; q != nil && !q.await() {
		q.mu.Lock()
		q.shorten(lastLinesBytes)
		q.mu.Unlock()
		q.await()
	}
}
