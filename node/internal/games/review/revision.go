package review

import (
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/registry"
)

// OfRevision returns what an approver needs to know about a revision.
func OfRevision(state *registry.State, r *registry.Release) *edgereelv1.ReleaseReview {
	m := &edgereelv1.ReleaseReview{Summary: fmt.Sprintf("the module and its declared figures are those of %s, whose report still applies", r.Revises()), Open: r.Open}
	inForce := state.Release(r.Game, r.Revises()).InForce()
	if r.FrontEnd != inForce.FrontEnd {
		m.Shown = append(m.Shown, "the front end differs from that of "+inForce.Version)
	}
	if r.ParSheet != inForce.ParSheet {
		m.Shown = append(m.Shown, "the file with the rules differs from that of "+inForce.Version)
	}
	return m
}
