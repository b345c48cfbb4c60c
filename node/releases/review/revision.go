package review

import (
	"fmt"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/web/gamerules"
)

// OfRevision returns what an approver needs to know about a revision, as far as the registry
// tells. [Sheets.AddChanges] completes it.
func OfRevision(state *registry.State, r *registry.Release) *edgereelv1.ReleaseReview {
	m := &edgereelv1.ReleaseReview{Summary: fmt.Sprintf("the module and its declared figures are those of %s, whose report still applies", r.Revises())}
	m.Open = withMismatches(r, r.Open)
	m.Warnings = slices.Clone(payTableOf(r).Warnings)
	before := predecessor(state, r)
	if r.FrontEnd != before.FrontEnd {
		m.Shown = append(m.Shown, "the front end differs from that of "+before.Version)
	}
	if r.ParSheet != before.ParSheet {
		m.Shown = append(m.Shown, "the file with the rules differs from that of "+before.Version)
	}
	m.Shown = append(m.Shown, payTableOf(r).Shown...)
	return m
}

// OpenPoints returns what the approver of a revision must accept, given its front end and how its
// rules differ from those of before.
func OpenPoints(before *registry.Release, frontEnd registry.Digest, rules *gamerules.Comparison) (open []string) {
	if frontEnd.IsZero() && !before.FrontEnd.IsZero() {
		open = append(open, "the revision has no front end, so players would get the play page instead of the studio's")
	}
	return append(open, rules.OpenPoints()...)
}
