package checks

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/registry"
)

// Method is the mesh call that returns the status or the checkpoint of a check.
const Method = "release-check"

const (
	pollEvery   = time.Second
	callTimeout = 5 * time.Second
	// takeOverAfter is how long the voter of a check may be silent.
	takeOverAfter = 20 * time.Second
	// mirrorEvery is how often other voters copy a checkpoint, and so roughly how much work
	// is repeated after a takeover.
	mirrorEvery = 30 * time.Second
	// chunkBytes keeps a response below the mesh's limit.
	chunkBytes         = 3 << 20
	maxCheckpointBytes = 64 << 20
)

// request asks for a check's status as JSON or, if Offset is set, for a chunk of its
// checkpoint file.
type request struct {
	Attempt string `json:"attempt"`
	Offset  *int64 `json:"offset,omitempty"`
}

// Serve handles [Method]. The Runner may be nil while the node starts.
func (r *Runner) Serve(body []byte) ([]byte, error) {
	if r == nil {
		return nil, errors.New("the node is starting")
	}
	var req request
	if err := json.Unmarshal(body, &req); err != nil {
		return nil, fmt.Errorf("read the request for a release check: %w", err)
	}
	s, known := r.status(req.Attempt)
	switch {
	case !known:
		return nil, errors.New("this node does not know the release check")
	case req.Offset == nil:
		return json.Marshal(s)
	}
	f, err := os.Open(r.checkpointPath(req.Attempt))
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // nothing was written
	return io.ReadAll(io.NewSectionReader(f, *req.Offset, chunkBytes))
}

func (r *Runner) ask(ctx context.Context, draft *registry.Release, offset *int64) ([]byte, error) {
	body, err := json.Marshal(request{draft.Attempt, offset})
	if err != nil {
		return nil, err
	}
	ctx, cancel := stall.WithTimeout(ctx, callTimeout)
	defer cancel()
	return r.Mesh.Call(ctx, draft.Check.Node, Method, body)
}

// watch polls the progress of another voter's check. If that voter stays silent and this node
// leads the registry, it takes the check over.
func (r *Runner) watch(ctx context.Context, draft *registry.Release) {
	for heard := time.Now(); wait.For(ctx, pollEvery); {
		if !r.IsVoter() {
			continue
		}
		var s status
		if reply, err := r.ask(ctx, draft, nil); err == nil && json.Unmarshal(reply, &s) == nil {
			heard = time.Now()
			r.statuses.Store(draft.Attempt, s)
			continue
		}
		r.setStage(draft, stageInterrupted)
		if time.Since(heard) < takeOverAfter || !r.Registry.Leads() {
			continue
		}
		r.logFor(draft).Info("taking over a release check", "from", draft.Check.Node)
		op := &registry.TakeOver{Game: draft.Game, Version: draft.Version, Attempt: draft.Attempt, From: draft.Check.Node, To: r.Node}
		if _, err := r.Registry.Submit(ctx, registry.Op{Person: "node " + r.Node, TakeOver: op}); err != nil && ctx.Err() == nil {
			r.logFor(draft).Warn("cannot take over a release check", "error", err)
		}
	}
}

// mirror copies what this node would need to take a check over.
func (r *Runner) mirror(ctx context.Context, draft *registry.Release) {
	for again := true; again; again = wait.For(ctx, mirrorEvery) {
		if !r.IsVoter() {
			continue
		}
		if err := errors.Join(r.fetchFiles(ctx, draft), r.copyCheckpoint(ctx, draft)); err != nil {
			r.logFor(draft).Debug("cannot copy the state of a release check", "error", err)
		}
	}
}

func (r *Runner) copyCheckpoint(ctx context.Context, draft *registry.Release) error {
	var file []byte
	for more := true; more && len(file) < maxCheckpointBytes; {
		chunk, err := r.ask(ctx, draft, new(int64(len(file))))
		if err != nil {
			return err
		}
		file, more = append(file, chunk...), len(chunk) == chunkBytes
	}
	state := stateOf(file)
	if state == nil {
		return errors.New("the checkpoint is corrupt, or was replaced during the transfer")
	}
	return r.saveCheckpoint(draft.Attempt, state)
}
