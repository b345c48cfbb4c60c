package registry

import (
	"slices"
	"strings"
)

// Check holds everything that a voter needs to run or continue the check of a draft.
type Check struct {
	// Node is the voter that runs the check.
	Node string `json:"node"`
	// Seed is drawn after the module has been uploaded. Pushing the same module again
	// keeps its seed, so that a studio cannot retry until a simulation is lucky.
	Seed uint64 `json:"seed"`
	// Rounds is the minimum number of rounds per mode.
	Rounds    uint64 `json:"rounds"`
	MarginRTP string `json:"margin_rtp,omitempty"`
	FloorRTP  string `json:"floor_rtp,omitempty"`
	// BudgetSeconds limits the CPU time of the check.
	BudgetSeconds int64 `json:"budget_seconds"`
}

// EarlierPush is what remains of a push that a later push of its version replaced.
type EarlierPush struct {
	Module   Digest `json:"module"`
	ParSheet Digest `json:"par_sheet"`
	Seed     uint64 `json:"seed"`
	Wrong    bool   `json:"wrong,omitempty"`
}

// TakeOver assigns a draft's check to another voter.
type TakeOver struct {
	Game    string `json:"game"`
	Version string `json:"version"`
	// Attempt and From must match the draft's Attempt and its check's Node.
	Attempt string `json:"attempt"`
	From    string `json:"from"`
	To      string `json:"to"`
}

// Checking reports whether the release is a draft that the voters check, whether or not its
// pusher is still connected.
func (r *Release) Checking() bool { return r.Phase == Draft && r.Check != nil }

// Replaceable reports whether another push of the same version may replace the release.
// Nobody has approved such a release.
func (r *Release) Replaceable() bool {
	return r.Phase == Draft || r.Phase == Rejected || r.Phase == NeedsReview
}

// usesReview reports whether the operation has a field or phase that came with reviews.
func (op *Op) usesReview() bool {
	return op.TakeOver != nil || op.Draft != nil && op.Draft.Release.Check != nil ||
		op.Verdict != nil && (op.Verdict.Unproved || op.Verdict.Wrong) ||
		op.Move != nil && (op.Move.To == Rejected || !op.Move.Accept.IsZero())
}

// succeed carries the results of earlier pushes over to the draft that replaces old. It
// refuses files that have been shown wrong.
func (r *Release) succeed(old *Release) *Refusal {
	r.History, r.Earlier = slices.Clip(old.History), old.Earlier
	if old.Check != nil {
		if last := (EarlierPush{old.Module, old.ParSheet, old.Check.Seed, old.Wrong}); !slices.Contains(r.Earlier, last) {
			r.Earlier = append(slices.Clip(r.Earlier), last)
		}
	}
	for _, earlier := range r.Earlier {
		switch {
		case earlier.Module != r.Module:
		case earlier.Wrong && earlier.ParSheet == r.ParSheet:
			return refuse(CodeWrongState, "Correct the module or the PAR sheet, and push again.",
				"an earlier check of %s %s showed that this module and PAR sheet are wrong", r.Game, r.Version)
		case r.Check != nil:
			check := *r.Check
			check.Seed, r.Check = earlier.Seed, &check
		}
	}
	return nil
}

// checkAcceptance refuses to approve an unproved release unless the approver accepts its
// current report and gives a reason. That also applies after a rollback. For an outdated
// revision, the new comparison takes the place of the report.
func (e *editing) checkAcceptance(r *Release) *Refusal {
	switch accepted, outdated := e.op.Move.Accept, e.outdated(r); {
	case outdated && accepted != e.NewComparison(r):
		return e.refuseOutdated(r)
	case !outdated && !accepted.IsZero() && accepted != r.Report:
		return refuse(CodeStale, "Review the current report.", "the report of %s %s is %s, not %s", r.Game, r.Version, r.Report, accepted)
	case !outdated && !r.Unproved:
		return nil
	case accepted.IsZero():
		return refuse(CodeWrongState, "Read what is open, and accept it with edgereel studio approve --accept REPORT --reason TEXT.",
			"%s %s needs review: its check left open points", r.Game, r.Version)
	case strings.TrimSpace(e.op.Reason) == "":
		return invalid("accepting the open points of a check requires a reason")
	}
	return nil
}

func (e *editing) takeOver(op *TakeOver) *Refusal {
	r, refusal := e.edit(op.Game, op.Version)
	if refusal != nil {
		return refusal
	}
	if !r.Checking() || r.Attempt != op.Attempt || r.Check.Node != op.From {
		return refuse(CodeStale, "No action is needed.", "%s is no longer checking that push of %s %s", op.From, op.Game, op.Version)
	}
	check := *r.Check
	check.Node, r.Check = op.To, &check
	return nil
}
