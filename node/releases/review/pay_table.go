package review

import (
	"context"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/registry"
)

// notRecorded is the warning about a pay table that an earlier release of Edgereel let through.
const notRecorded = "no comparison of the pay table with the game's wins is on record; edgereel studio check makes one"

// PayTableFindings returns what the registry records about a report of [gate.ComparePayTable].
func PayTableFindings(report *gate.Report) *registry.PayTableFindings {
	f := &registry.PayTableFindings{}
	for _, c := range report.Checks {
		text := shorten(sentence(c))
		if !c.IsOfPayTable() { // the module has failed
			text = shorten(gate.CheckPayTable + ": " + sentence(c))
		}
		switch c.Verdict {
		case gate.Pass, gate.Skip:
			f.Shown = append(f.Shown, text)
		case gate.Warn:
			f.Warnings = append(f.Warnings, text)
		case gate.Unproved, gate.Fail:
			f.Open = append(f.Open, text)
		}
	}
	return f
}

func isOfPayTable(sentence string) bool { return strings.HasPrefix(sentence, gate.CheckPayTable) }

// payTableOf returns the findings of a revision. During an upgrade, only one mismatch is recorded.
func payTableOf(r *registry.Release) *registry.PayTableFindings {
	if r.PayTable != nil {
		return r.PayTable
	}
	open := slices.DeleteFunc(slices.Clone(r.Open), func(point string) bool { return !isOfPayTable(point) })
	return &registry.PayTableFindings{Open: open}
}

// withMismatches returns a revision's open points, with all that its pay table has in front.
func withMismatches(r *registry.Release, open []string) []string {
	return slices.Concat(payTableOf(r).Open, slices.DeleteFunc(slices.Clone(open), isOfPayTable))
}

// warnIfNotCompared adds a warning if r has a pay table about which its review says nothing.
func (s Sheets) warnIfNotCompared(ctx context.Context, r *registry.Release, m *edgereelv1.ReleaseReview) {
	if slices.ContainsFunc(slices.Concat(m.GetShown(), m.GetWarnings(), m.GetOpen()), isOfPayTable) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	if _, rules, err := s.Read(ctx, r.ParSheet); err == nil && rules.HasPayTable() {
		m.Warnings = append(m.Warnings, notRecorded)
	}
}
