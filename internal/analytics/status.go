package analytics

import (
	"cmp"
	"errors"
	"slices"
	"time"
)

// Status describes one instance of the service.
type Status struct {
	Schema int `json:"schema"`
	// OK is true if every sink has started and none is failing.
	OK    bool         `json:"ok"`
	Sinks []SinkStatus `json:"sinks"`
}

// SinkStatus is the progress of one sink in one shard. Counts begin when the instance starts.
type SinkStatus struct {
	Sink string `json:"sink"`
	// Shard is 0 until the sink has started.
	Shard uint32 `json:"shard"`
	// Seq is the sequence up to which the sink has stored the shard.
	Seq     uint64 `json:"seq"`
	HeadSeq uint64 `json:"head_seq"`
	// LagMS is the age of the oldest event that the sink may lack.
	LagMS    int64  `json:"lag_ms"`
	Events   uint64 `json:"events"`
	Failures uint64 `json:"failures"`
	// Rewinds counts the restores that voided events.
	Rewinds uint64 `json:"rewinds"`
	// Gaps counts the written-off ranges that were passed.
	Gaps uint64 `json:"gaps"`
	// Error is set while the sink or its feed is failing.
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
}

func (p *progress) succeed() { p.Error, p.backoff = "", 0 }

func (p *progress) fail(err error) (backoff time.Duration) {
	p.Failures++
	p.feedFailed = errors.Is(err, errFeed)
	p.Error, p.backoff = err.Error(), min(max(2*p.backoff, firstBackoff), maxBackoff)
	return p.backoff
}

// resume records the sink's stored cursor. A failed write may still have advanced it.
func (p *progress) resume(seq uint64) {
	if seq != p.Seq {
		p.Seq, p.backoff = seq, 0
	}
}

// measureLag updates completeTo. pendingMS is the time of the oldest event that has been
// received but not stored, or 0.
func (p *progress) measureLag(batch Batch, pendingMS int64) {
	switch p.HeadSeq = batch.GetHeadSeq(); {
	case pendingMS != 0:
		p.completeTo = time.UnixMilli(pendingMS)
	case batch.GetCursor().GetSeq() >= p.HeadSeq:
		p.completeTo = time.Now()
	case batch.GetWatermarkMs() != 0:
		p.completeTo = time.UnixMilli(batch.GetWatermarkMs())
	}
}

func (p *progress) wrote(batch Batch, pendingMS int64) {
	p.measureLag(batch, pendingMS)
	if pendingMS == 0 {
		p.Seq = batch.GetCursor().GetSeq()
	}
	if pendingMS == 0 || p.feedFailed { // buffering does not show that a sink works again
		p.succeed()
	}
	p.Events += uint64(len(batch.GetEvents()))
	if batch.GetRewind() != nil {
		p.Rewinds++
	}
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
		row := p.SinkStatus
		row.Sink, row.Shard, row.LagMS = key.sink, key.shard, max(0, time.Since(p.completeTo).Milliseconds())
		status.OK = status.OK && row.Error == "" && row.HeadSeq != 0
		status.Sinks = append(status.Sinks, row)
	}
	slices.SortFunc(status.Sinks, func(a, b SinkStatus) int { return cmp.Or(cmp.Compare(a.Sink, b.Sink), cmp.Compare(a.Shard, b.Shard)) })
	return status
}
