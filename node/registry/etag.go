package registry

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// etagBytes is the length of an etag before it is written in hexadecimal.
const etagBytes = 8

// Succession names the other versions that a decision on a release or a revision can change.
type Succession struct {
	// Live is the version that a promotion replaces. For a revision, it is the one in force.
	Live string
	// Previous is the version that a rollback of Live restores.
	Previous string
	// Skipped was live after Previous, but someone has retired it.
	Skipped string
}

// Succession returns the succession of a release's game, or of a revision's release.
func (s *State) Succession(r *Release) Succession {
	if r.Revises() == "" {
		return s.Game(r.Game).succession("")
	}
	base := s.Release(r.Game, r.Revises())
	return base.revisions().succession(base.Version)
}

// succession takes the version that applies while no release of g is live.
func (g *Game) succession(fallback string) Succession {
	live := g.in(Live)
	if live == nil {
		return Succession{Live: fallback}
	}
	found := Succession{Live: live.Version, Previous: fallback}
	var newestSeq uint64
	if previous := g.before(); previous != nil {
		found.Previous = previous.Version
		newestSeq = previous.LiveSeq
	}
	for _, x := range g.Releases {
		if x != live && x.LiveSeq > newestSeq && !x.leftByRollback() {
			found.Skipped = x.Version
			newestSeq = x.LiveSeq
		}
	}
	return found
}

// leftByRollback reports whether a rollback ended the last time that r was live.
func (r *Release) leftByRollback() bool {
	for i, step := range slices.Backward(r.History) {
		if step.Phase == Live {
			return i+1 < len(r.History) && r.History[i+1].Phase == RolledBack
		}
	}
	return false
}

// ETag identifies all that the author of a decision on r relies on. Apply compares it, so its
// definition can change only with the rules.
func (s *State) ETag(r *Release) string {
	h := sha256.New()
	others := s.Succession(r)
	fmt.Fprintln(h, r.Game, r.Version, r.Module, r.Phase, len(r.History), r.lastStep().AtMS)
	fmt.Fprintln(h, others.Live, others.Previous, r.InForce().Version, s.TakesRounds(r))
	for _, a := range r.Alarms {
		fmt.Fprintln(h, a.Mode, a.Kind, a.AtMS, a.Suspended, a.ClearedMS)
	}
	return hex.EncodeToString(h.Sum(nil)[:etagBytes])
}

func (r *Release) lastStep() Step {
	if len(r.History) == 0 {
		return Step{}
	}
	return r.History[len(r.History)-1]
}

// ComparesETags reports whether an operation may have an etag.
func (s *State) ComparesETags() bool { return s.rules >= etagRules }

// DecisionID returns the id for an operation that has an etag. Only the same author's same decision
// on the same state gets that id again, so the registry takes nothing else for a retry.
func (op *Op) DecisionID() string {
	// These types have nothing that could fail to encode.
	encoded, _ := json.Marshal([]any{op.ETag, op.Actor, op.Person, op.Reason, op.Move, op.ClearAlarm})
	return Digest(sha256.Sum256(encoded)).String()
}

// Applied reports whether one of the recent operations has the id.
func (s *State) Applied(id string) bool {
	_, known := s.known[id]
	return known
}

// decidesOn returns the release or revision that the operation is a decision on, or nil.
func (s *State) decidesOn(op *Op) *Release {
	switch {
	case op.Move != nil:
		return s.ReleaseOrRevision(op.Move.Game, op.Move.Version)
	case op.ClearAlarm != nil:
		return s.Release(op.ClearAlarm.Game, op.ClearAlarm.Version)
	}
	return nil
}

// CheckETag refuses a decision whose author saw another state.
func (s *State) CheckETag(op *Op) *Refusal {
	r := s.decidesOn(op)
	if op.ETag == "" || r == nil || op.ETag == s.ETag(r) {
		return nil
	}
	return refuse(CodeStale, "Look at the release again, and then decide.",
		"the state of %s %s has changed since you read it: %s", r.Game, r.Version, s.describe(r))
}

// describe puts into words what an etag covers.
func (s *State) describe(r *Release) string {
	state := strings.ReplaceAll(string(r.Phase), "_", " ")
	if r.Phase == Canary {
		state = fmt.Sprintf("a canary for %g%%", float64(r.ShareX10000)/100)
	}
	facts := []string{fmt.Sprintf("%s last set it to %s", r.lastStep().Person, state)}
	switch others := s.Succession(r); {
	case r.Phase == Live && others.Previous != "":
		facts = append(facts, "a rollback restores "+others.Previous)
	case r.Phase != Live && others.Live != "":
		facts = append(facts, others.Live+" is live")
	}
	if !r.InPlay() && s.TakesRounds(r) {
		facts = append(facts, "a catalogue pins it")
	}
	if inForce := r.InForce(); inForce != r {
		facts = append(facts, inForce.Version+" is in force")
	}
	for _, a := range r.Alarms {
		if a.Suspended {
			facts = append(facts, "mode "+a.Mode+" is suspended")
		} else if a.Kind != "" {
			facts = append(facts, "mode "+a.Mode+" "+string(a.Kind))
		}
	}
	return strings.Join(facts, "; ")
}
