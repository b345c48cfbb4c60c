package checks

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases/push"
	"github.com/edgereel/edgereel/node/releases/review"
	"github.com/edgereel/edgereel/storage/blobs"
)

// A check that fails because of its machine is retried after a pause that doubles each time.
// The pauses add up to 17 minutes.
const (
	retryPause = 2 * time.Second
	maxFaults  = 9
)

// errYield stops a check so that another one can run.
var errYield = errors.New("another check has its turn")

// check runs a draft's check and records the verdict.
func (r *Runner) check(ctx context.Context, draft *registry.Release) {
	report := r.prove(ctx, draft)
	for report != nil {
		err := r.record(ctx, draft, report)
		if err == nil || ctx.Err() != nil {
			return
		}
		r.logFor(draft).Warn("cannot record the verdict of a release check", "error", err)
		if _, refused := errors.AsType[*registry.Refusal](err); refused || !wait.For(ctx, retryPause) {
			return
		}
	}
}

func (r *Runner) record(ctx context.Context, draft *registry.Release, report *gate.Report) error {
	op, err := review.Verdict(r.Blobs, draft, report)
	if err != nil {
		return err
	}
	op.Actor = draft.History[len(draft.History)-1].Actor
	_, err = r.Registry.Submit(ctx, op)
	return err
}

// prove takes turns until the check has a report. It returns nil if ctx is done first.
func (r *Runner) prove(ctx context.Context, draft *registry.Release) *gate.Report {
	c := draft.Check
	asked := gate.Asked{Rounds: c.Rounds, Seed: c.Seed, FloorRTP: c.FloorRTP, MarginRTP: c.MarginRTP}
	turn := &turn{studio: draft.Studio}
	for faults := 0; ; {
		report, err := r.takeTurn(ctx, draft, turn)
		refusal, refused := errors.AsType[*push.Refusal](err)
		switch {
		case ctx.Err() != nil:
			return nil
		case err == nil:
			return report
		case refused:
			return review.Stopped(draft, asked, gate.Stage(refusal.Stage), refusal.Reason)
		case errors.Is(err, errYield):
			continue
		case faults == maxFaults:
			return review.Stopped(draft, asked, gate.StageDecode, fmt.Sprintf("node %s could not run the check; see its log, and push again", r.Node))
		}
		r.logFor(draft).Warn("a release check was interrupted; retrying", "error", err)
		r.setStage(draft, stageInterrupted)
		if !wait.For(ctx, retryPause<<faults) {
			return nil
		}
		faults++
	}
}

// takeTurn waits for the check's turn, and continues it from its checkpoint.
func (r *Runner) takeTurn(ctx context.Context, draft *registry.Release, turn *turn) (*gate.Report, error) {
	r.setStage(draft, stageStarting)
	job, err := r.job(ctx, draft)
	if err != nil {
		return nil, err
	}
	r.setStage(draft, stageQueued)
	defer r.turns.leave(turn)
	select {
	case <-r.turns.join(turn):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	r.setStage(draft, stageStarting)
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	job.Resume = r.loadCheckpoint(draft.Attempt)
	r.logFor(draft).Info("running a release check", "resumed", job.Resume != nil)
	job.Estimate = func(e gate.Estimate) {
		r.update(draft, func(s *status) { s.RemainingMS, s.ExceedsBudget = max(e.Remaining.Milliseconds(), 1), e.OverBudget })
	}
	job.Checkpoint = func(state []byte) {
		if err := r.saveCheckpoint(draft.Attempt, state); err != nil {
			r.logFor(draft).Warn("cannot save the checkpoint of a release check", "error", err)
		} else if r.turns.shouldYield(turn) {
			stop(errYield)
		}
	}
	report, err := r.Gate.Prove(ctx, job, func(stage string, done, total uint64) {
		r.update(draft, func(s *status) { s.Stage, s.Done, s.Total = stage, done, total })
	})
	if err != nil && ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return report, err
}

func (r *Runner) job(ctx context.Context, draft *registry.Release) (push.Job, error) {
	for _, d := range filesOf(draft) {
		_ = r.Blobs.VerifyContext(ctx, d) // moves a corrupt file aside, so that it is fetched again
	}
	if err := r.fetchFiles(ctx, draft); err != nil {
		return push.Job{}, err
	}
	sheet, err := r.Blobs.Read(blobs.Digest(draft.ParSheet))
	if err != nil {
		return push.Job{}, err
	}
	module, err := r.Blobs.Open(blobs.Digest(draft.Module))
	if err != nil {
		return push.Job{}, err
	}
	c := draft.Check
	return push.Job{
		Module: module.Name(), Digest: draft.Module, PAR: sheet, Rounds: c.Rounds, MaxRounds: gate.UnlimitedRounds,
		MarginRTP: c.MarginRTP, FloorRTP: c.FloorRTP, Seed: c.Seed, Budget: time.Duration(c.BudgetSeconds) * time.Second,
	}, module.Close()
}
