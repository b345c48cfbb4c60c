package push

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
)

const (
	// followEvery is how often a push looks for its verdict and reports progress.
	followEvery = 200 * time.Millisecond
	// maxDrafts limits the unfinished checks of one studio.
	maxDrafts = 8
)

// Background describes checks that the voters run for every draft in the registry.
type Background struct {
	// Node is this node, which starts the checks of the pushes that it receives.
	Node string
	// Budget limits the CPU time of a check.
	Budget time.Duration
	// Progress returns the progress of a draft's check, on whichever voter it runs.
	Progress func(*registry.Release) *edgereelv1.CheckProgress
}

// backgroundCheck returns the check to record with the draft.
func (p *pushed) backgroundCheck(seed uint64) *registry.Check {
	cfg := &p.s.cfg
	return &registry.Check{
		Node: cfg.Background.Node, Seed: seed, Rounds: cfg.roundsFor(p.req.GetRounds()), MarginRTP: cfg.MarginRTP, FloorRTP: cfg.FloorRTP,
		BudgetSeconds: int64(cfg.Background.Budget / time.Second),
	}
}

// sameFiles reports whether a release has the files of this push.
func (p *pushed) sameFiles(r *registry.Release) bool {
	return blobs.Digest(r.Module) == p.module && blobs.Digest(r.ParSheet) == p.sheet && blobs.Digest(r.FrontEnd) == p.frontEnd
}

// repeats reports whether this push asks for nothing beyond the running or finished check of
// a replaceable release.
func (p *pushed) repeats(r *registry.Release) bool {
	asked := p.backgroundCheck(0)
	switch {
	case r.Check == nil || !p.sameFiles(r):
		return false
	case r.Phase == registry.Rejected:
		return r.Wrong
	case r.KeyID != p.verified.KeyID:
		return false
	}
	return r.Checking() || asked.BudgetSeconds <= r.Check.BudgetSeconds && asked.Rounds <= r.Check.Rounds && asked.MarginRTP == r.Check.MarginRTP
}

// checkBacklog asks a studio to retry later if it has too many unfinished checks.
func (p *pushed) checkBacklog() error {
	st, drafts := p.verified.Statement.Predicate, 0
	for _, r := range p.s.cfg.Registry.State().Releases("") {
		if r.Checking() && r.Studio == st.Studio && (r.Game != st.Game || r.Version != st.Version) {
			drafts++
		}
	}
	if drafts >= maxDrafts {
		return api.RefuseFor(retryAfter, "gate_busy", "studio %s has %d unfinished checks", st.Studio, drafts)
	}
	return nil
}

// follow streams the progress of a release's check, if it is running, and then the verdict.
func (p *pushed) follow(ctx context.Context, r *registry.Release) error {
	for r.Checking() {
		c := p.s.cfg.Background.Progress(r)
		err := p.send.Send(&edgereelv1.PushResponse{Stage: c.GetStage(), Done: c.GetDone(), Total: c.GetTotal(), Check: c})
		if err != nil || !wait.For(ctx, followEvery) {
			p.detached = true
			return api.RefuseWithHint("registry_undecided", "Push the same files again to reattach.", "the call ended, but the check continues")
		}
		if r, err = p.reread(r); err != nil {
			return err
		}
	}
	return p.finish(ctx, r)
}

// reread returns the current state of this push's release.
func (p *pushed) reread(r *registry.Release) (*registry.Release, error) {
	now := p.s.cfg.Registry.State().Release(r.Game, r.Version)
	if now == nil || !p.sameFiles(now) || now.Phase == registry.Draft && now.Check == nil {
		return nil, api.RefuseWithHint(string(registry.CodeStale), "Check the release's status.", "a later push of %s %s replaced this one", r.Game, r.Version)
	}
	return now, nil
}
