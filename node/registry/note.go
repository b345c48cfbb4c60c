package registry

import (
	"context"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// MaxNoteBytes limits each text of a [Note].
	MaxNoteBytes = 512
	// repeatWindowMS is how long an uninterrupted series of identical calls is logged
	// only once for each node and outcome. Commands poll some procedures until they finish.
	repeatWindowMS = 60_000
)

// Note adds a call that changes something outside the registry to the audit log. Its fields
// are those of [Event].
type Note struct {
	Action   string `json:"action"`
	About    string `json:"about,omitempty"`
	Person   string `json:"person,omitempty"`
	Reason   string `json:"reason,omitempty"`
	Operator string `json:"operator,omitempty"`
	Outcome  string `json:"outcome"`
	Node     string `json:"node"`
	Position string `json:"position,omitempty"`
}

func (n *Note) check() *Refusal {
	for _, text := range []string{n.Action, n.About, n.Person, n.Reason, n.Operator, n.Outcome, n.Node, n.Position} {
		if r := checkText("a field of the audit event", text, MaxNoteBytes, false); r != nil {
			return r
		}
	}
	return nil
}

func (e *editing) note(n *Note) {
	if n.Position != "" && e.log.hasPosition(n.Position) {
		return // the call was a retry
	}
	event := Event{Actor: e.op.Actor, Person: n.Person, Action: n.Action, About: n.About, Reason: n.Reason, Operator: n.Operator, Position: n.Position}
	for seq := e.log.len(); seq > 0; seq-- {
		last := e.log.at(seq)
		event.Seq, event.AtMS, event.Node, event.Outcome = last.Seq, last.AtMS, last.Node, last.Outcome
		if event != last || e.atMS-last.AtMS > repeatWindowMS {
			break
		}
		if last.Node == n.Node && last.Outcome == n.Outcome {
			return
		}
	}
	event.AtMS, event.Node, event.Outcome = e.atMS, n.Node, n.Outcome
	e.log = e.log.with(event)
}

// Note commits an event to the audit log. Until every voter supports that log, it writes
// the event only to this node's own log.
func (s *Service) Note(ctx context.Context, actor string, note Note) error {
	s.cfg.Logger.InfoContext(ctx, "administrative call", "holder", actor, "action", note.Action, "about", note.About, "outcome", note.Outcome)
	// Without a leader, a restarted replica may not have replayed the activation yet.
	for !s.State().AtLedger6() && s.cfg.Group != nil && s.Leader() == "" {
		if !wait.For(ctx, retryPause) {
			return &Error{Effect: wallet.NotAppliedRetryable, Err: ctx.Err()}
		}
	}
	if !s.recordsActors(ctx) {
		return nil
	}
	_, err := s.Submit(ctx, Op{Person: nodePrefix + s.cfg.Node, Actor: actor, Note: &note})
	return err
}

// recordsActors reports whether every voter can decode Op.Actor and Op.Note.
func (s *Service) recordsActors(ctx context.Context) bool {
	if !s.State().AtLedger6() {
		s.CatchUp(ctx)
	}
	return s.State().AtLedger6()
}
