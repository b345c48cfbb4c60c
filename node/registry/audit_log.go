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

const chunkEvents = 128

// auditLog is an immutable list of events. Successive states share its full chunks, so an
// append does not copy the history.
type auditLog struct {
	full [][]Event
	tail []Event
}

func (l auditLog) len() uint64 { return uint64(len(l.full)*chunkEvents + len(l.tail)) }

// at returns the event with the given Seq, which must be 1 to l.len().
func (l auditLog) at(seq uint64) Event {
	chunk, i := (seq-1)/chunkEvents, (seq-1)%chunkEvents
	if chunk < uint64(len(l.full)) {
		return l.full[chunk][i]
	}
	return l.tail[i]
}

// with returns the log followed by the events, which it numbers.
func (l auditLog) with(events ...Event) auditLog {
	l.full, l.tail = slices.Clip(l.full), slices.Clip(l.tail)
	for _, e := range events {
		e.Seq = l.len() + 1
		if l.tail = append(l.tail, e); len(l.tail) == chunkEvents {
			l.full, l.tail = append(l.full, slices.Clone(l.tail)), nil
		}
	}
	return l
}

// Events returns the audit log's events after the given Seq, oldest first. Only the
// registry's voters have the log.
func (s *State) Events(afterSeq uint64) iter.Seq[Event] {
	return func(yield func(Event) bool) {
		for seq := afterSeq; seq < s.log.len(); seq++ {
			if !yield(s.log.at(seq + 1)) {
				return
			}
		}
	}
}

// CountRecent returns how many of the log's latest events since a time have the given actor and action.
func (s *State) CountRecent(actor, action string, sinceMS int64) (count int) {
	for seq := s.log.len(); seq > 0 && s.log.at(seq).AtMS >= sinceMS; seq-- {
		if e := s.log.at(seq); e.Actor == actor && e.Action == action {
			count++
		}
	}
	return count
}
