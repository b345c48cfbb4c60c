package registry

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
	AtMS     int64  `json:"at_ms"`
}

func (n *Note) check() *Refusal {
	for _, text := range []string{n.Action, n.About, n.Person, n.Reason, n.Operator, n.Outcome, n.Node} {
		if r := checkText("a field of the audit event", text, MaxNoteBytes, false); r != nil {
			return r
		}
	}
	return nil
}

func (e *editing) note(n *Note) {
	event := Event{Actor: e.op.Actor, Person: n.Person, Action: n.Action, About: n.About, Reason: n.Reason, Operator: n.Operator}
	for last := range e.log.newestFirst {
		event.Seq, event.AtMS, event.Node, event.Outcome = last.Seq, last.AtMS, last.Node, last.Outcome
		if event != last || max(n.AtMS-last.AtMS, last.AtMS-n.AtMS) > repeatWindowMS {
			break
		}
		if last.Node == n.Node && last.Outcome == n.Outcome {
			return
		}
	}
	event.AtMS, event.Node, event.Outcome = n.AtMS, n.Node, n.Outcome
	e.log = e.log.with(event)
}
