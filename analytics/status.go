package analytics

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"
)

// A sink that repeats its work this often within this time is failing.
const (
	tooManyRepeats = 3
	repeatWindow   = 15 * time.Minute
)

// Status describes one instance of the service.
type Status struct {
	Schema int `json:"schema"`
	// OK is true if every sink has started, and none is failing, is behind, has dead letters or keeps losing its data.
	OK    bool         `json:"ok"`
	Sinks []SinkStatus `json:"sinks"`
}

// SinkStatus is the progress of one sink in one shard. Counts begin when the instance starts,
// except those that a webhook stores.
type SinkStatus struct {
	Sink string `json:"sink"`
	// Shard is 0 until the sink has started.
	Shard uint32 `json:"shard"`
	// Seq is the sequence up to which the sink has stored the shard.
	Seq     uint64 `json:"seq"`
	HeadSeq uint64 `json:"head_seq"`
	// LagMS is the age of the oldest event that the sink may lack.
	LagMS int64 `json:"lag_ms"`
	// BehindSinceMS is the time of that event, if the sink is a webhook and lags by more than a minute.
	BehindSinceMS int64  `json:"behind_since_ms,omitempty"`
	Events        uint64 `json:"events"`
	Failures      uint64 `json:"failures"`
	// Rewinds counts the restores that voided events.
	Rewinds uint64 `json:"rewinds"`
	// Gaps counts the written-off or pruned ranges that were passed.
	Gaps uint64 `json:"gaps"`
	// StartSeq is the sequence after which the sink began. It lacks the earlier events.
	StartSeq uint64 `json:"start_seq"`
	// Repeats counts the times that the sink lost its progress, so that events are written again.
	Repeats uint64 `json:"repeats"`
	// Replays counts the commands that moved a webhook's cursor.
	Replays uint64 `json:"replays"`
	// SkippedSeqs counts the sequences that a replay or the refill of a stream has skipped.
	SkippedSeqs uint64 `json:"skipped_seqs"`
	// DeadLetters is the number of events that a webhook has set aside.
	DeadLetters uint64 `json:"dead_letters"`
	// Error is set while the sink or its feed is failing, or the sink has dead letters.
	Error string `json:"error,omitempty"`
}

type progressKey struct {
	sink  string
	shard uint32
}

type progress struct {
	SinkStatus

	// completeTo is the time before which the sink has every event.
	completeTo time.Time
	backoff    time.Duration
	// feedFailed is true if Error is from the feed, and not from the sink.
	feedFailed bool
	// writtenSeq is the last event that this instance has passed to the sink, and storedSeq the
	// last one that it knows to be stored. Unlike Seq, every sink's cursor must include storedSeq.
	writtenSeq, storedSeq uint64
	// repeatedAt holds the times of the last repeats.
	repeatedAt []time.Time
	// condition is nil until the sink has reported it.
	condition *Condition
}

// row returns the status with what the sink has reported.
func (p *progress) row() SinkStatus {
	row, c := p.SinkStatus, cmp.Or(p.condition, &Condition{})
	row.LagMS, row.Error = max(0, time.Since(p.completeTo).Milliseconds()), cmp.Or(row.Error, c.Failure)
	row.Replays, row.DeadLetters, row.SkippedSeqs = c.Replays, c.DeadLetters, row.SkippedSeqs+c.SkippedSeqs
	if c.MaxLag != 0 && row.LagMS > c.MaxLag.Milliseconds() {
		row.BehindSinceMS = p.completeTo.UnixMilli()
	}
	switch {
	case row.Error != "":
	case p.keepsRepeating():
		row.Error = fmt.Sprintf("the sink has lost its data %d times in %.0f minutes; check its storage, and the memory limit of Redis", tooManyRepeats, repeatWindow.Minutes())
	case row.DeadLetters > 0:
		row.Error = fmt.Sprintf("undelivered dead letters: %d; list them with `edgereel analytics deliveries --dead-letters`", row.DeadLetters)
	}
	return row
}

func (p *progress) repeat() {
	p.Repeats, p.storedSeq = p.Repeats+1, 0
	p.repeatedAt = append(p.repeatedAt[max(0, len(p.repeatedAt)+1-tooManyRepeats):], time.Now())
}

func (p *progress) keepsRepeating() bool {
	return len(p.repeatedAt) == tooManyRepeats && time.Since(p.repeatedAt[0]) < repeatWindow
}

func (p *progress) succeed() { p.Error, p.backoff = "", 0 }

func (p *progress) fail(err error) (backoff time.Duration) {
	p.Failures++
	p.feedFailed = errors.Is(err, errFeed)
	p.Error, p.backoff = err.Error(), min(max(2*p.backoff, firstBackoff), maxBackoff)
	return p.backoff
}

// resume records the sink's stored cursor, and reports whether the sink has lost events. A
// failed write may still have advanced the cursor.
func (p *progress) resume(seq uint64) (lost bool) {
	if seq != p.Seq {
		p.Seq, p.backoff = seq, 0
	}
	if lost = seq < p.storedSeq; lost {
		p.repeat()
	}
	p.writtenSeq = p.storedSeq
	return lost
}

// measureLag updates completeTo. pendingMS is the time of the oldest event that has been
// received but not stored, or 0.
func (p *progress) measureLag(batch Batch, pendingMS int64) {
	switch p.HeadSeq = batch.GetHeadSeq(); {
	case pendingMS != 0:
		p.completeTo = time.UnixMilli(pendingMS)
	case batch.GetCursor().GetSeq() >= p.HeadSeq:
		p.completeTo = time.Now()
	case batch.GetWatermarkMs() != 0 && batch.Advances():
		p.completeTo = time.UnixMilli(batch.GetWatermarkMs())
	}
}

func (p *progress) writing(batch Batch, pendingMS int64) {
	p.measureLag(batch, pendingMS)
	if batch.GetRewind() != nil {
		p.writtenSeq, p.storedSeq = 0, 0 // even a failed rewind can move the cursor back
	}
}

func (p *progress) wrote(batch Batch, pendingMS int64) {
	p.measureLag(batch, pendingMS)
	if events := batch.GetEvents(); len(events) > 0 {
		p.writtenSeq = events[len(events)-1].GetSeq()
	}
	if batch.GetRewind() != nil {
		p.Rewinds++
	}
	if pendingMS == 0 {
		p.Seq, p.storedSeq = batch.GetCursor().GetSeq(), p.writtenSeq
	}
	if pendingMS == 0 || p.feedFailed { // buffering does not show that a sink works again
		p.succeed()
	}
	p.Events += uint64(len(batch.GetEvents()))
	if batch.GetGap() != nil {
		p.Gaps++
	}
}

func (s *Service) update(key progressKey, change func(*progress)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(s.progress[key])
}

// Status returns the progress of every sink, sorted by name and shard.
func (s *Service) Status() Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	status := Status{Schema: 1, OK: true}
	for key, p := range s.progress {
		row := p.row()
		row.Sink, row.Shard = key.sink, key.shard
		status.OK = status.OK && row.Error == "" && row.BehindSinceMS == 0 && row.HeadSeq != 0
		status.Sinks = append(status.Sinks, row)
	}
	slices.SortFunc(status.Sinks, func(a, b SinkStatus) int { return cmp.Or(cmp.Compare(a.Sink, b.Sink), cmp.Compare(a.Shard, b.Shard)) })
	return status
}
