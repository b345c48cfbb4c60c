package registry

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// Stored values of Event.Action.
const (
	actionKeyAdded   = "studio key added"
	actionKeyRevoked = "studio key revoked"

	actionDrawsChanged = "draw algorithm changed"
	actionCapsChanged  = "cap rule changed"
)

// record appends the events of the operation that has just been applied. They are part of
// the same state change, so the log cannot miss one. The first operation under actorRules
// also copies in the history that earlier releases kept.
func (e *editing) record(before *State) {
	if e.rules < actorRules {
		return
	}
	if before.rules < actorRules {
		e.log = e.log.with(before.history()...)
	}
	op := e.op
	// The state's time never goes back, so one wrong clock would misdate all later events.
	event := Event{AtMS: op.AtMS, Actor: op.Actor, Person: op.Person, Reason: op.Reason, Outcome: OutcomeApplied}
	switch {
	case op.Note != nil:
		e.note(op.Note)
	case op.Trust != nil:
		e.log = e.log.with(op.Trust.eventsSince(before.trust)...)
	case op.Place != nil:
		event.Action, event.About = op.Place.Action, op.Place.About
	case op.PutOperator != nil:
		op.PutOperator.describe(&event)
	case op.PutLanguage != nil:
		op.PutLanguage.describe(&event)
	case op.usesAlarms():
		event.Action, event.About = op.describeAlarm()
	case op.AddKey != nil:
		event.Action, event.About = actionKeyAdded, op.AddKey.Studio+" "+KeyID(op.AddKey.PublicKey)
	case op.RevokeKey != nil:
		event.Action, event.About = actionKeyRevoked, op.RevokeKey.Studio+" "+op.RevokeKey.KeyID
	case before.keepsFirstDraws && !e.keepsFirstDraws:
		event.Action, event.About = actionDrawsChanged, "2"
	case before.keepsFirstCaps && !e.keepsFirstCaps, op.SwitchCaps != nil && before.CapRule() == wallet.CapRuleShard && e.CapRule() > wallet.CapRuleShard:
		event.Action, event.About = actionCapsChanged, fmt.Sprint(e.CapRule())
	case e.byToken != before.byToken:
		event.Action, event.About = "approvals changed", "by-token"
	default:
		for _, step := range e.stepsSince(before) {
			step.AtMS = op.AtMS
			e.log = e.log.with(step)
		}
	}
	if event.Action != "" {
		e.log = e.log.with(event)
	}
}

// history reconstructs the events of a state that has no audit log, in order of time.
func (s *State) history() []Event {
	var events []Event
	for _, st := range s.Studios() {
		for _, k := range st.Keys {
			event := Event{AtMS: k.AddedMS, Person: k.AddedBy, Action: actionKeyAdded, About: st.Name + " " + k.ID, Outcome: OutcomeApplied}
			if k.Revoked {
				events = append(events, event)
				event.AtMS, event.Person, event.Action = k.RevokedMS, k.RevokedBy, actionKeyRevoked
			}
			event.Reason = k.Reason // a key stores only its last reason
			events = append(events, event)
		}
	}
	events = slices.Concat(events, s.stepsSince(NewState()), s.trust.eventsSince(nil))
	slices.SortStableFunc(events, func(a, b Event) int { return cmp.Compare(a.AtMS, b.AtMS) })
	return events
}

// stepsSince returns an event for each release step that an earlier state lacks.
func (s *State) stepsSince(before *State) (events []Event) {
	for _, g := range s.games {
		if g.seq < before.seq || g.value == before.games.get(g.name) { // the first test only saves the look-up
			continue
		}
		for _, r := range g.value.Releases {
			events = append(events, r.stepsSince(before)...)
		}
	}
	return events
}

// stepsSince also covers the release's revisions, whose events name their files.
func (r *Release) stepsSince(before *State) (events []Event) {
	known := 0
	if old := before.ReleaseOrRevision(r.Game, r.Version); old != nil {
		known = len(old.History)
	}
	for _, step := range r.History[known:] {
		action, about := "release ", r.Game+"@"+r.Version
		if r.Revises() != "" {
			action, about = "revision ", about+" par_sheet="+r.ParSheet.String()
			if !r.FrontEnd.IsZero() {
				about += " front_end=" + r.FrontEnd.String()
			}
		}
		if step.Phase == Canary {
			about += fmt.Sprint(" share_x10000=", step.ShareX10000)
		}
		if !step.Accepted.IsZero() {
			about += " accepted_report=" + step.Accepted.String()
		}
		events = append(events, Event{
			AtMS: step.AtMS, Actor: step.Actor, Person: step.Person, Reason: step.Reason,
			Action: action + string(step.Phase), About: about, Outcome: OutcomeApplied,
		})
	}
	for _, revision := range r.Revisions {
		events = append(events, revision.stepsSince(before)...)
	}
	return events
}

// eventsSince returns the events in a trust record that are newer than an earlier record.
// Either record may be nil.
func (t *Trust) eventsSince(before *Trust) (events []Event) {
	var record struct {
		Log []struct {
			Seq      uint64 `json:"seq"`
			AtMS     int64  `json:"at_ms"`
			By       string `json:"by"`
			Person   string `json:"person"`
			Reason   string `json:"reason"`
			Action   string `json:"action"`
			About    string `json:"about"`
			Operator string `json:"operator"`
		} `json:"log"`
	}
	if t == nil || json.Unmarshal(t.Record, &record) != nil {
		return nil // no node accepts a record that cannot be parsed, so it changes nothing
	}
	for _, e := range record.Log {
		if before == nil || e.Seq > before.Seq {
			events = append(events, Event{
				AtMS: e.AtMS, Actor: e.By, Person: e.Person, Reason: e.Reason, Action: e.Action, About: e.About, Operator: e.Operator,
				Outcome: OutcomeApplied, TrustSeq: e.Seq,
			})
		}
	}
	return events
}
