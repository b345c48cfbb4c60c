package campaign

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/chaos/sim/plan"
)

// Config describes a campaign.
type Config struct {
	Seed   uint64
	Pieces []Piece
	// Command returns a subprocess that calls Serve with its standard input and
	// output. The subprocess must be killed when ctx is canceled.
	Command func(ctx context.Context) *exec.Cmd
	// Parallel is the number of pieces that run at once. The default is 1.
	Parallel int
	// Fault is called after each injected fault, and Done after each piece. They are
	// never called concurrently, and either may be nil.
	Fault func(p Piece, text string)
	Done  func(*Result)
}

// Run simulates all pieces. It returns an error only if ctx is canceled.
func Run(ctx context.Context, cfg Config) (*Total, error) {
	loads := load(cfg.Pieces)
	results := make([][]*Result, len(loads))
	turns := make(chan struct{}, max(cfg.Parallel, 1))
	var all sync.WaitGroup
	var telling sync.Mutex
	tell := func(f func()) {
		telling.Lock()
		defer telling.Unlock()
		f()
	}
	for i, pieces := range loads {
		turns <- struct{}{}
		if ctx.Err() != nil {
			break
		}
		all.Go(func() {
			defer func() { <-turns }()
			for ctx.Err() == nil && len(results[i]) < len(pieces) {
				ended := cfg.simulate(ctx, pieces[len(results[i]):], func(p Piece, text string) {
					if cfg.Fault != nil {
						tell(func() { cfg.Fault(p, text) })
					}
				})
				results[i] = append(results[i], ended...)
				for _, r := range ended {
					if cfg.Done != nil && ctx.Err() == nil {
						tell(func() { cfg.Done(r) })
					}
				}
			}
		})
	}
	all.Wait()
	if ctx.Err() != nil {
		return nil, fmt.Errorf("simulate: %w", context.Cause(ctx))
	}
	total := &Total{Seed: cfg.Seed, Kinds: map[plan.Kind]int{}}
	for _, r := range slices.Concat(results...) {
		total.add(r)
	}
	return total, nil
}

// load divides the simulations into batches, one per subprocess. Short simulations
// share a subprocess, because starting a process takes as long as running one of them.
func load(pieces []Piece) [][]Piece {
	var loads [][]Piece
	for _, p := range pieces {
		last := len(loads) - 1
		if p.short() && last >= 0 && loads[last][0].short() && len(loads[last]) < shortPieces {
			loads[last] = append(loads[last], p)
			continue
		}
		loads = append(loads, []Piece{p})
	}
	return loads
}

// shortPieces is the maximum number of short simulations that share a subprocess.
const shortPieces = 50

// simulate runs pieces in one subprocess and returns their results. If the subprocess
// dies, the last result is a failure for the piece that was running.
func (cfg *Config) simulate(ctx context.Context, pieces []Piece, fault func(Piece, string)) []*Result {
	scratch, err := scratchDir()
	if err != nil {
		return []*Result{{Piece: pieces[0], Error: fmt.Sprintf("create a directory for the simulation: %v", err)}}
	}
	defer func() { _ = os.RemoveAll(scratch) }()
	cmd := cfg.Command(ctx)
	cmd.Env = append(cmd.Environ(), "TMPDIR="+scratch, "GOMAXPROCS=1", "GOGC=400")
	stacks := &head{}
	cmd.Stderr = stacks
	results, err := runSubprocess(cmd, pieces, fault)
	if len(results) < len(pieces) {
		// The product panicked or deadlocked. That counts as a violation.
		results = append(results, &Result{Violations: []string{fmt.Sprintf("the simulation ended without a result: %v\n%s", err, stacks)}})
	}
	for i, r := range results {
		r.Piece = pieces[i]
		if cmd.ProcessState != nil {
			r.Processor = (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()) / time.Duration(len(results))
		}
	}
	return results
}

// runSubprocess starts cmd, sends it the pieces and collects their results.
func runSubprocess(cmd *exec.Cmd, pieces []Piece, fault func(Piece, string)) ([]*Result, error) {
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, fmt.Errorf("start a simulation: %w", err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, fmt.Errorf("start a simulation: %w", err)
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start a simulation: %w", err)
	}
	var results []*Result
	err = json.NewEncoder(in).Encode(pieces)
	for lines := bufio.NewReader(out); err == nil; {
		var line []byte
		if line, err = lines.ReadBytes('\n'); err != nil {
			break
		}
		var m message
		if err = json.Unmarshal(line, &m); err != nil {
			break
		}
		if m.Result != nil {
			results = append(results, m.Result)
		} else {
			fault(pieces[len(results)], m.Fault)
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	if err != nil {
		_ = in.Close() // makes the subprocess exit without finishing its simulation
	}
	return results, errors.Join(err, cmd.Wait())
}

// scratchDir creates a temporary directory whose name has a fixed length.
//
// The fixed length keeps deterministic builds (tools/simdet) reproducible. A longer
// path string would shift the memory addresses of later allocations. That would change
// the iteration order of maps with pointer keys, and thus the course of the
// simulation.
func scratchDir() (string, error) {
	within := memoryDir()
	if within == "" {
		within = os.TempDir()
	}
	for {
		path := filepath.Join(within, fmt.Sprintf("edgereel-sim-%08x", rand.Uint32())) //nolint:gosec // not security-sensitive
		if err := os.Mkdir(path, 0o700); !errors.Is(err, os.ErrExist) {
			return path, err
		}
	}
}

// memoryDir returns a memory-backed directory, or "" if there is none. A simulation's
// files need not be durable.
func memoryDir() string {
	const shared = "/dev/shm"
	if info, err := os.Stat(shared); err == nil && info.IsDir() {
		if probe, err := os.MkdirTemp(shared, "edgereel-sim-"); err == nil {
			_ = os.Remove(probe)
			return shared
		}
	}
	return ""
}

// head is a writer that keeps only the first headBytes bytes of a subprocess's output.
// If the subprocess panics, the panic message is in that part.
type head struct {
	// The buffer is not embedded, because io.Copy would use its ReadFrom and bypass the limit.
	kept bytes.Buffer
}

func (h *head) String() string { return h.kept.String() }

const headBytes = 16 << 10

func (h *head) Write(p []byte) (int, error) {
	if room := headBytes - h.kept.Len(); room > 0 {
		h.kept.Write(p[:min(room, len(p))])
	}
	return len(p), nil
}
