package review

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"strings"
	"unicode"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
)

const (
	// checkLimits is the only check in the report of a stopped release check.
	checkLimits = "limits"
	// maxReasonBytes keeps a reason within the registry's limit.
	maxReasonBytes = 500
)

// Verdict stores the report of a draft, and returns the operation that records its result.
func Verdict(store *blobs.Store, draft *registry.Release, report *gate.Report) (registry.Op, error) {
	text, err := report.JSON()
	if err != nil {
		return registry.Op{}, err
	}
	digest := sha256.Sum256(text)
	if err := store.Put(digest, int64(len(text)), bytes.NewReader(text)); err != nil {
		return registry.Op{}, err
	}
	v := &registry.Verdict{Game: draft.Game, Version: draft.Version, Attempt: draft.Attempt, Passed: report.Verdict == gate.Pass, Report: digest}
	v.Unproved, v.Wrong = report.Verdict == gate.Unproved, !report.EngineFailed() && slices.ContainsFunc(report.Failures(), showsWrong)
	return registry.Op{Person: draft.Pusher, Reason: reason(report), Verdict: v}, nil
}

// showsWrong reports whether a failure is the game's own. The others depend on the cluster's
// settings or machines, so the same files may pass later.
func showsWrong(failure gate.Result) bool {
	return !slices.Contains([]string{checkLimits, "floor", "floor-declared"}, failure.Name)
}

// Stopped returns the report of a check that could not finish the given stage.
func Stopped(draft *registry.Release, asked gate.Asked, stage gate.Stage, why string) *gate.Report {
	if !slices.Contains(gate.Stages(), stage) {
		stage = gate.StageDecode
	}
	return &gate.Report{
		Schema: gate.ReportVersion, Kind: gate.ReportKind, Verdict: gate.Fail,
		ModuleDigest: draft.Module.String(), ModuleBytes: int(draft.ModuleBytes), PARDigest: draft.ParSheet.String(), Meter: int(draft.MeterVersion),
		Profile: draft.Profile, Modes: []gate.Mode{}, Asked: asked,
		Checks: []gate.Result{{Stage: stage, Name: checkLimits, Verdict: gate.Fail, Detail: why}},
	}
}

// reason returns the text for the release's history.
func reason(r *gate.Report) string {
	text := r.Summary()
	if failures := Failures(r); len(failures) > 0 {
		text += "; " + failures[0]
	}
	return shorten(text)
}

// shorten cuts a text to what the registry accepts.
func shorten(text string) string {
	if len(text) > maxReasonBytes {
		text = strings.ToValidUTF8(text[:maxReasonBytes-3], "") + "..."
	}
	return text
}

// Failures returns one sentence for each failed or unproved check.
func Failures(r *gate.Report) []string {
	var list []string
	for _, c := range r.Failures() {
		list = append(list, string(c.Stage)+" "+sentence(c))
	}
	for _, c := range r.Open() {
		list = append(list, "not proved: "+sentence(c))
	}
	return list
}

// sentence describes a check in one line. Its detail can quote a module, whose control
// characters the registry would refuse and a terminal would obey.
func sentence(c gate.Result) string {
	if c.Mode != "" {
		c.Name += ", mode " + c.Mode
	}
	if c.IsOfPayTable() && c.Repeat != "" {
		c.Detail += "; " + repeatHint(c)
	}
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, c.Name+": "+c.Detail)
}

// repeatHint says how to see the round of a check, in words that fit into the registry beside its detail.
func repeatHint(c gate.Result) string {
	hint := "to repeat the round: " + c.Repeat
	if len(c.Name+": "+c.Detail+"; "+hint) > maxReasonBytes {
		return "edgereel studio check --rules prints the round"
	}
	return hint
}
