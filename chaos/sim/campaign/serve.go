package campaign

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/chaos/sim"
	"github.com/edgereel/edgereel/chaos/sim/plan"
	"github.com/edgereel/edgereel/chaos/sim/shardsim"
)

// stallTimeout is how long, in real time, the virtual clock may stall. It is generous
// because the machine may be busy.
const stallTimeout = 3 * time.Minute

// message is one line of a subprocess's output: an injected fault or a result.
type message struct {
	Fault  string  `json:"fault,omitempty"`
	Result *Result `json:"result,omitempty"`
}

// Serve is the main function of a simulation subprocess. It reads a list of pieces
// from its input, simulates them in sequence, and writes progress and results to its
// output. It never returns. The process exits after the last piece, or when the input
// is closed.
func Serve(in io.Reader, out io.Writer) {
	decoder := json.NewDecoder(in)
	var pieces []Piece
	if err := decoder.Decode(&pieces); err != nil {
		fmt.Fprintf(os.Stderr, "read the pieces: %v\n", err)
		os.Exit(1)
	}
	go func() {
		_, _ = io.Copy(io.Discard, io.MultiReader(decoder.Buffered(), in))
		os.Exit(1) // the parent has exited or closed the pipe
	}()
	pulse, _ := sim.Watchdog(stallTimeout, func(stacks []byte) {
		fmt.Fprintf(os.Stderr, "virtual time has stalled\n%s\n", stacks)
		os.Exit(1)
	})
	tell := json.NewEncoder(out)
	var simulations []func(t *testing.T) int
	for _, p := range pieces {
		simulations = append(simulations, func(t *testing.T) int {
			s := &served{piece: p, dir: t.TempDir(), pulse: pulse, logs: &sim.Tail{}, fault: func(text string) {
				_ = tell.Encode(message{Fault: text}) // if the parent is gone, this process exits anyway
			}}
			r, err := s.run()
			if err != nil {
				r.Error = err.Error()
			}
			if err := tell.Encode(message{Result: r}); err != nil {
				return 1
			}
			return 0
		})
	}
	Each(sim.Settle, simulations...)
}

// served holds the state of a piece while a subprocess runs it.
type served struct {
	piece Piece
	dir   string
	pulse func()
	logs  *sim.Tail
	fault func(string)
	seen  []history.Record
}

func (s *served) run() (*Result, error) {
	var r *Result
	var err error
	switch s.piece.Stack {
	case Whole:
		r, err = s.whole()
	case Shards:
		r, err = s.shards()
	default:
		return &Result{}, fmt.Errorf("unknown stack %q", s.piece.Stack)
	}
	r.Piece = s.piece
	if s.piece.Dir != "" {
		err = errors.Join(err, s.keep(r))
	}
	return r, err
}

func (s *served) whole() (*Result, error) {
	cfg := wholeConfig(s.piece)
	cfg.Cluster.Dir, cfg.Cluster.LogOutput, cfg.Pulse = s.dir, s.logs, s.pulse
	cfg.Progress = func(i sim.Injected) { s.fault(i.String()) }
	cfg.History = func(records []history.Record) { s.seen = records }
	got, err := sim.Run(context.Background(), cfg)
	var made []plan.Fault
	for _, f := range got.Faults {
		made = append(made, f.Fault)
	}
	return &Result{
		Virtual: got.Virtual, Made: made, Acknowledged: got.Acknowledged, Refused: got.Refused, Unknown: got.Unknown,
		Reads: got.Reads, Trace: got.Trace, Violations: got.Violations,
	}, err
}

func (s *served) shards() (*Result, error) {
	cfg := shardsConfig(s.piece)
	cfg.Cluster.Dir, cfg.Pulse = s.dir, s.pulse
	if s.piece.Dir != "" {
		cfg.Cluster.Output = s.logs
	}
	cfg.Progress = func(i shardsim.Injected) { s.fault(i.String()) }
	cfg.History = func(records []history.Record) { s.seen = records }
	got, err := shardsim.Run(cfg)
	var made []plan.Fault
	for _, f := range got.Faults {
		made = append(made, f.Fault)
	}
	return &Result{
		Leaderless: got.Leaderless, CaughtUp: got.CaughtUp,
		Virtual: got.Virtual, Made: made, Acknowledged: got.Acknowledged, Refused: got.Refused, Unknown: got.Unknown,
		Reads: got.Reads, Trace: got.Trace, Violations: got.Violations,
	}, err
}

// keep saves the fault plan and the clients' history for debugging. If the run found a
// violation, it also saves the nodes' log output.
func (s *served) keep(r *Result) error {
	at := func(name string) string {
		return filepath.Join(s.piece.Dir, fmt.Sprintf("%s-%d-%s", s.piece.Stack, s.piece.Seed, name))
	}
	drawn := plan.File{Stack: s.piece.Stack, Seed: s.piece.Seed, Virtual: s.piece.Virtual.String(), Faults: r.Made}
	if err := drawn.Write(at("plan.json")); err != nil {
		return err
	}
	if len(r.Violations) > 0 {
		if err := os.WriteFile(at("nodes.log"), []byte(s.logs.String()), 0o600); err != nil {
			return fmt.Errorf("save the node logs: %w", err)
		}
	}
	file, err := os.Create(at("history.jsonl"))
	if err != nil {
		return fmt.Errorf("save the history: %w", err)
	}
	w := history.NewWriter(file)
	for i := range s.seen {
		w.Write(s.seen[i])
	}
	return errors.Join(w.Close(), file.Close())
}
