package push

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases/review"
	"github.com/edgereel/edgereel/storage/blobs"
)

// finish sends the final response of a push, which contains the recorded release.
func (p *pushed) finish(ctx context.Context, r *registry.Release) error {
	state := p.s.cfg.Registry.State()
	p.rejected = r.Phase == registry.Rejected
	last := &edgereelv1.PushResponse{Stage: "recorded", Release: Message(r, state.Seq()), Passed: !r.Replaceable()}
	if r.Revises() != "" {
		last.Release.Review = review.OfRevision(state, r)
		p.s.sheets().AddChanges(ctx, state, r, last.GetRelease().GetReview())
		if !last.GetPassed() {
			last.Failures = last.GetRelease().GetReview().GetOpen()
		}
		return p.send.Send(last)
	}
	report := p.s.Report(ctx, r)
	if report != nil {
		last.Release.Review = review.Of(state.Game(r.Game), r, report)
		p.s.sheets().AddChanges(ctx, state, r, last.GetRelease().GetReview())
	}
	switch {
	case last.GetPassed():
	case report == nil:
		last.Failures = []string{r.History[len(r.History)-1].Reason}
	default:
		last.Failures = review.Failures(report)
	}
	return p.send.Send(last)
}

// Report returns the report of a release's check. It returns nil if there is none, or if no
// node delivers it promptly.
func (s *Service) Report(ctx context.Context, r *registry.Release) *gate.Report {
	if r.Report.IsZero() {
		return nil
	}
	report, err := review.Read(s.cfg.Blobs, r)
	if err != nil && s.cfg.Fetch != nil { // the report is missing, or was corrupt and has been moved aside
		ctx, cancel := context.WithTimeout(ctx, catchUp)
		defer cancel()
		if err = s.cfg.Fetch(ctx, blobs.Digest(r.Report)); err == nil {
			report, err = review.Read(s.cfg.Blobs, r)
		}
	}
	if err != nil {
		s.cfg.Logger.Debug("cannot read the report of a release", "game", r.Game, "version", r.Version, "error", err)
	}
	return report
}
