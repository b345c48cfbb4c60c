package registry

import (
	"iter"
	"slices"
)

// Outcomes of an [Event]. A failed call has its error's effect and code instead.
const (
	OutcomeRequested = "requested"
	OutcomeApplied   = "applied"
)

// ActionNodeDigests is the action of an event that records which binary and settings a node runs.
const ActionNodeDigests = "node digests"

// Event is an entry in the audit log. AuditEvent in the API describes its fields.
type Event struct {
	Seq      uint64 `json:"seq"`
	AtMS     int64  `json:"at_ms"`
	Actor    string `json:"actor,omitempty"`
	Person   string `json:"person,omitempty"`
	Action   string `json:"action"`
	About    string `json:"about,omitempty"`
	Reason   string `json:"reason,omitempty"`
	Operator string `json:"operator,omitempty"`
	Outcome  string `json:"outcome"`
	Node     string `json:"node,omitempty"`
	// TrustSeq is set for a change to the trust record, and is that record's Seq.
	TrustSeq uint64 `json:"trust_seq,omitempty"`
}

// auditLog is an immutable list of events. Successive states share its full chunks, so an
// append does not copy the history.
type auditLog struct {
	full []packedEvents
	tail []Event
}

func (l auditLog) len() uint64 { return uint64(len(l.full)*chunkEvents + len(l.tail)) }

// chunk returns the events of a full chunk, or the tail for the index len(l.full).
func (l auditLog) chunk(index int) []Event {
	if index == len(l.full) {
		return l.tail
	}
	events, err := l.full[index].unpack(index)
	if err != nil {
		panic(err) // this process has packed or checked every chunk
	}
	return events
}

// newestFirst returns the events in reverse order.
func (l auditLog) newestFirst(yield func(Event) bool) {
	for index := len(l.full); index >= 0; index-- {
		for _, e := range slices.Backward(l.chunk(index)) {
			if !yield(e) {
				return
			}
		}
	}
}

// with returns the log followed by the events, which it numbers.
func (l auditLog) with(events ...Event) auditLog {
	l.full, l.tail = slices.Clip(l.full), slices.Clip(l.tail)
	for _, e := range events {
		e.Seq = l.len() + 1
		if l.tail = append(l.tail, e); len(l.tail) == chunkEvents {
			l.full, l.tail = append(l.full, pack(l.tail)), nil
		}
	}
	return l
}

// Events returns the audit log's events after the given Seq, oldest first. Only the
// registry's voters have the log.
func (s *State) Events(afterSeq uint64) iter.Seq[Event] {
	return func(yield func(Event) bool) {
		for index := int(min(afterSeq, s.log.len()) / chunkEvents); index <= len(s.log.full); index++ {
			for _, e := range s.log.chunk(index) {
				if e.Seq > afterSeq && !yield(e) {
					return
				}
			}
		}
	}
}

// EventCount returns the Seq of the audit log's last event.
func (s *State) EventCount() uint64 { return s.log.len() }

// CountRecent returns how many of the log's latest events since a time have the given actor and action.
func (s *State) CountRecent(actor, action string, sinceMS int64) (count int) {
	for e := range s.log.newestFirst {
		if e.AtMS < sinceMS {
			break
		}
		if e.Actor == actor && e.Action == action {
			count++
		}
	}
	return count
}
