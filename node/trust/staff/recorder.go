package staff

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/registry"
)

// commitTimeout is the longest that an unavailable registry delays an administrator's call.
const commitTimeout = 2 * time.Second

// Recorder writes administrators' calls to the audit log. Repairs must work while the
// registry has no quorum, so an event that cannot be committed waits in a file until
// [Recorder.Run] commits it. It is safe for concurrent use.
type Recorder struct {
	// Dir holds one JSON file for each waiting event.
	Dir      string
	Registry *registry.Service
	Now      func() time.Time
	Log      *slog.Logger

	stored atomic.Uint64 // orders the files that have the same time
}

// Note returns nil once an event is in the audit log or on this node's disk.
func (r *Recorder) Note(ctx context.Context, actor string, note registry.Note) error {
	r.Log.InfoContext(ctx, "administrative call", "holder", actor, "action", note.Action, "about", note.About, "outcome", note.Outcome)
	id, err := r.Registry.NewID()
	if err != nil {
		return err
	}
	note.AtMS = r.Now().UnixMilli()
	op := registry.Op{ID: id, Person: "node " + note.Node, Actor: actor, Note: &note}
	// An event must not overtake those that are waiting.
	if waiting, _ := r.waiting(); len(waiting) == 0 {
		if err := r.commit(ctx, op); err == nil || isRefusal(err) {
			return err
		}
	}
	text, err := json.Marshal(op)
	if err != nil {
		return err
	}
	if err := durable.MakeDirs(r.Dir); err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(r.Dir, fmt.Sprintf("%015d-%09d-%s.json", note.AtMS, r.stored.Add(1), id)), text, 0o600)
}

// Run commits the waiting events until ctx is done.
func (r *Recorder) Run(ctx context.Context) {
	for wait.Next(ctx, checkEvery) {
		waiting, err := r.waiting()
		for i := 0; err == nil && i < len(waiting); i++ {
			err = r.commitFile(ctx, waiting[i])
		}
		if err != nil {
			r.Log.DebugContext(ctx, "audit events are still waiting", "error", err)
		}
	}
}

// waiting returns the files of the waiting events, oldest first.
func (r *Recorder) waiting() (paths []string, err error) {
	entries, err := os.ReadDir(r.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), ".json") {
			paths = append(paths, filepath.Join(r.Dir, entry.Name()))
		}
	}
	return paths, err
}

// commitFile commits a waiting event. The registry recognizes a retry by the operation's ID.
func (r *Recorder) commitFile(ctx context.Context, path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var op registry.Op
	if err = json.Unmarshal(text, &op); err == nil && op.Note != nil {
		if err = r.commit(ctx, op); err == nil {
			return os.Remove(path)
		}
		if !isRefusal(err) {
			return err
		}
	}
	r.Log.ErrorContext(ctx, "a waiting audit event is corrupt and was set aside; this node's log has the call", "path", path, "error", err)
	return os.Rename(path, path+".damaged")
}

func (r *Recorder) commit(ctx context.Context, op registry.Op) error {
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	_, err := r.Registry.Submit(ctx, op)
	return err
}

func isRefusal(err error) bool {
	var refusal *registry.Refusal
	return errors.As(err, &refusal)
}
