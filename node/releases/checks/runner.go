// Package checks runs the release checks of the registry's drafts in the background.
//
// A draft names the voter that checks it, and holds the seed and the settings. That voter
// saves checkpoints on its disk. The other voters poll it for its progress, and copy the
// draft's files and the checkpoints. If it stops responding, the registry's leader takes the
// check over. Two voters may briefly run the same check, and the registry accepts the first
// verdict. Losing a checkpoint costs only time.
package checks

import (
	"context"
	"log/slog"
	"sync"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases/push"
	"github.com/edgereel/edgereel/storage/blobs"
)

// Stages of a check that is not in one of the gate's.
const (
	stageStarting    = "check"
	stageQueued      = "queued"
	stageInterrupted = "interrupted"
)

// Registry is the part of [registry.Service] that a Runner uses.
type Registry interface {
	Changed() (*registry.State, <-chan struct{})
	Submit(context.Context, registry.Op) (registry.Result, error)
	Leads() bool
}

// Runner runs and watches checks on one node. All exported fields are required.
type Runner struct {
	Node string
	// IsVoter reports whether this node may hold modules.
	IsVoter  func() bool
	Registry Registry
	Gate     push.Gate
	Mesh     meshcall.Mesh
	Blobs    *blobs.Store
	// Fetch downloads a blob unless this node has it.
	Fetch func(context.Context, blobs.Digest) error
	// Expire is given the files of a check that has ended.
	Expire func(...blobs.Digest)
	// Dir is the directory of the checkpoints.
	Dir string
	Log *slog.Logger

	turns turns
	// statuses maps a draft's attempt to its status. Only the draft's task writes it.
	statuses sync.Map
}

// status is the progress of a check, as voters send it to each other.
type status struct {
	Stage         string `json:"stage"`
	Done          uint64 `json:"done"`
	Total         uint64 `json:"total"`
	RemainingMS   int64  `json:"remaining_ms"`
	ExceedsBudget bool   `json:"exceeds_budget"`
}

// task is the goroutine that runs or watches the check of one draft.
type task struct {
	draft *registry.Release
	stop  func()
}

// Run keeps one task for each draft until ctx is done.
func (r *Runner) Run(ctx context.Context) {
	r.removeOrphans()
	tasks := map[string]task{}
	var sweep registry.Sweep
	for {
		state, changed := r.Registry.Changed()
		r.reconcile(ctx, state, sweep.Edited(state), tasks)
		select {
		case <-changed:
		case <-ctx.Done():
			for _, t := range tasks {
				t.stop()
			}
			return
		}
	}
}

func (r *Runner) reconcile(ctx context.Context, state, edited *registry.State, tasks map[string]task) {
	for attempt, t := range tasks {
		now := state.Release(t.draft.Game, t.draft.Version)
		ended := now == nil || !now.Checking() || now.Attempt != attempt
		if ended || now.Check.Node != t.draft.Check.Node {
			t.stop()
			delete(tasks, attempt)
		}
		if ended {
			r.statuses.Delete(attempt)
			r.removeCheckpoint(attempt)
			r.Expire(filesOf(t.draft)...)
		}
	}
	for _, draft := range edited.Releases("") {
		if _, started := tasks[draft.Attempt]; draft.Checking() && !started {
			tasks[draft.Attempt] = r.start(ctx, draft)
		}
	}
}

func (r *Runner) start(ctx context.Context, draft *registry.Release) task {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	if draft.Check.Node == r.Node {
		running.Go(func() { r.check(ctx, draft) })
	} else {
		running.Go(func() { r.watch(ctx, draft) })
		running.Go(func() { r.mirror(ctx, draft) })
	}
	return task{draft, func() { cancel(); running.Wait() }}
}

// Progress returns the progress of a release's check, or nil if none is running.
func (r *Runner) Progress(draft *registry.Release) *edgereelv1.CheckProgress {
	if !draft.Checking() {
		return nil
	}
	s, _ := r.status(draft.Attempt)
	return &edgereelv1.CheckProgress{Node: draft.Check.Node, Stage: s.Stage, Done: s.Done, Total: s.Total, RemainingMs: s.RemainingMS, ExceedsBudget: s.ExceedsBudget}
}

func (r *Runner) status(attempt string) (_ status, known bool) {
	if s, ok := r.statuses.Load(attempt); ok {
		return s.(status), true
	}
	return status{Stage: stageStarting}, false
}

func (r *Runner) update(draft *registry.Release, change func(*status)) {
	s, _ := r.status(draft.Attempt)
	change(&s)
	r.statuses.Store(draft.Attempt, s)
}

func (r *Runner) setStage(draft *registry.Release, stage string) {
	r.update(draft, func(s *status) { s.Stage = stage })
}

func (r *Runner) logFor(draft *registry.Release) *slog.Logger {
	return r.Log.With("game", draft.Game, "version", draft.Version)
}

// fetchFiles downloads the files of a draft that this node lacks.
func (r *Runner) fetchFiles(ctx context.Context, draft *registry.Release) error {
	for _, d := range filesOf(draft) {
		if err := r.Fetch(ctx, d); err != nil {
			return err
		}
	}
	return nil
}

func filesOf(draft *registry.Release) (files []blobs.Digest) {
	for _, d := range []registry.Digest{draft.Module, draft.ParSheet, draft.Envelope, draft.FrontEnd} {
		if !d.IsZero() {
			files = append(files, blobs.Digest(d))
		}
	}
	return files
}
