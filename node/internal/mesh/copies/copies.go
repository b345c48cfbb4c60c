// Package copies is the node's part in refusing a second process of a voter (PROTOCOL 22). It
// asks the other voters about a new process, and reports the copies that the mesh has refused.
package copies

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/edgereel/edgereel/internal/util/wait"
	"github.com/edgereel/edgereel/node/internal/mesh/meshcall"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/transport"
)

// Method asks whether a voter objects to a process. The request is "NODE PROCESS", and the
// response is empty unless the voter objects.
const Method = "process"

const (
	askTimeout = time.Second
	// reportFor is how long a copy is reported after its last attempt.
	reportFor = 5 * time.Minute
)

// Serve handles Method.
func Serve(mesh *transport.Mesh, body []byte) []byte {
	if node, process, _ := strings.Cut(string(body), " "); mesh.ObjectsTo(node, process) {
		return []byte{1}
	}
	return nil
}

// Advise adds the next step to the error with which this process was refused.
func Advise(err error) error {
	if errors.Is(err, transport.ErrSuperseded) {
		return fmt.Errorf("%w. Keep both data directories, and run only one of the two processes; the next start checks whether this directory is still current", err)
	}
	return fmt.Errorf("%w. The cluster is unchanged. If this host was started from a snapshot or a copy of a disk, shut it down; to move the node, stop its other process first", err)
}

// Config configures a Watch. All fields are required.
type Config struct {
	Node    string
	Mesh    meshcall.Mesh
	Voters  func() []string
	Metrics *telemetry.Metrics
	Log     *slog.Logger
}

// Watch confirms new processes and reports refused ones. It is safe for concurrent use.
type Watch struct {
	Config
	warnings rate.Sometimes

	mu      sync.Mutex
	refused map[origin]time.Time
}

// NewWatch returns a Watch that has seen no copy.
func NewWatch(cfg Config) *Watch {
	return &Watch{Config: cfg, warnings: rate.Sometimes{Interval: time.Minute}, refused: map[origin]time.Time{}}
}

type origin struct{ node, addr string }

// Confirm returns nil if a majority of the voters responds, and none objects to a node's new
// process. The node itself does not count, because it could be on both sides of a partition.
func (w *Watch) Confirm(ctx context.Context, node, process string) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	voters := w.Voters()
	others := slices.DeleteFunc(slices.Clone(voters), func(v string) bool { return v == node })
	responses, errs := make([][]byte, len(others)), make([]error, len(others))
	var calls sync.WaitGroup
	for i, voter := range others {
		if voter != w.Node {
			calls.Go(func() { responses[i], errs[i] = w.Mesh.Call(ctx, voter, Method, []byte(node+" "+process)) })
		}
	}
	calls.Wait()
	missing := min(len(voters)/2+1, len(others))
	for i, voter := range others {
		if len(responses[i]) > 0 {
			return fmt.Errorf("%s knows another process of node %s", voter, node)
		}
		if errs[i] == nil || meshcall.OlderBuild(errs[i]) {
			missing--
		}
	}
	if missing <= 0 {
		return nil
	}
	w.warnings.Do(func() {
		w.Log.Warn("a voter's new process waits, because too few voters can confirm that its previous one has stopped: start the other voters, or restart this node if you are sure of that", "voter", node)
	})
	return fmt.Errorf("too few voters confirm that the previous process of node %s has stopped", node)
}

// Refused reports a copy of a running node.
func (w *Watch) Refused(node, addr string) {
	w.mu.Lock()
	_, known := w.refused[origin{node, addr}]
	w.refused[origin{node, addr}] = time.Now()
	w.Metrics.RefusedCopy(node, addr, true)
	w.mu.Unlock()
	if !known {
		w.Log.Warn("refused a copy of a running voter: shut down the host at that address", "voter", node, "address", addr)
	}
}

// Run stops reporting the copies that no longer call, until ctx ends.
func (w *Watch) Run(ctx context.Context) {
	for wait.For(ctx, reportFor/10) {
		w.mu.Lock()
		maps.DeleteFunc(w.refused, func(o origin, last time.Time) bool {
			recent := time.Since(last) < reportFor
			w.Metrics.RefusedCopy(o.node, o.addr, recent)
			return !recent
		})
		w.mu.Unlock()
	}
}
