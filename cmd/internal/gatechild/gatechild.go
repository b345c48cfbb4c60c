// Package gatechild implements the internal gate-child command, the sandboxed process
// in which a node checks an untrusted module.
//
// The process sets its resource limits before it reads the module, and then
// re-executes itself so that the limits apply to the whole Go runtime. It reports its
// progress and result as lines of JSON on standard output.
//
// The process has an empty environment, has no open files other than the standard
// streams and the module, and cannot gain privileges.
package gatechild

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"time"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/releases/push"
)

// Options holds the command's flags.
type Options struct {
	CPUSeconds  uint64 `name:"cpu-seconds" help:"CPU time limit in seconds." required:""`
	MemoryBytes uint64 `name:"memory-bytes" help:"Limit on writable memory in bytes." required:""`
	// Limited is set in the re-executed process.
	Limited bool `help:"The limits are already set."`
}

// tellEvery is the minimum interval between progress lines.
const tellEvery = 100 * time.Millisecond

// Run runs the command. args are the arguments for the re-executed process, without
// the program name and --limited.
func Run(ctx context.Context, o Options, args []string, in io.Reader, out io.Writer) error {
	w := &writer{out: json.NewEncoder(out)}
	if !o.Limited {
		// limitAndStartAgain re-executes the process, so it returns only on failure.
		// Report that as a failure of the sandbox, not of the game module.
		return w.line(push.ChildLine{Failed: limitAndStartAgain(o, append(args, "--limited")).Error()})
	}
	job, err := readJob(in)
	if err == nil {
		debug.SetMemoryLimit(job.MemoryBytes)
		err = w.do(ctx, job)
	}
	if err != nil {
		return w.line(push.ChildLine{Failed: err.Error()})
	}
	return nil
}

func readJob(in io.Reader) (*push.ChildJob, error) {
	d := json.NewDecoder(in)
	d.DisallowUnknownFields()
	job := &push.ChildJob{}
	if err := d.Decode(job); err != nil {
		return nil, fmt.Errorf("read the job: %w", err)
	}
	if job.Version != push.ChildVersion {
		return nil, fmt.Errorf("the job has version %d, but this binary supports %d", job.Version, push.ChildVersion)
	}
	return job, nil
}

// writer writes output lines. It is not safe for concurrent use.
type writer struct {
	out  *json.Encoder
	told time.Time
	in   string
	err  error
}

func (w *writer) line(l push.ChildLine) error {
	l.Version = push.ChildVersion
	if err := w.out.Encode(l); err != nil {
		return fmt.Errorf("write a line: %w", err)
	}
	return nil
}

// tell writes a progress line, at a limited rate.
func (w *writer) tell(stage string, done, total uint64) {
	now := time.Now()
	if stage == w.in && now.Sub(w.told) < tellEvery && done < total {
		return
	}
	w.told, w.in = now, stage
	w.err = errors.Join(w.err, w.line(push.ChildLine{Stage: stage, Done: done, Total: total}))
}

func (w *writer) do(ctx context.Context, c *push.ChildJob) error {
	digest, err := hex.DecodeString(c.Digest)
	if err != nil || len(digest) != 32 {
		return fmt.Errorf("the job has the invalid digest %q", c.Digest)
	}
	job := push.Job{Module: c.Module, Digest: [32]byte(digest), PAR: c.PAR, Rounds: c.Rounds, MaxRounds: c.MaxRounds, MarginRTP: c.MarginRTP, Seed: c.Seed, FloorRTP: c.FloorRTP}
	if job.Budget, job.Resume = c.Budget, c.Resume; c.Budget > 0 {
		job.Estimate = func(e gate.Estimate) { w.err = errors.Join(w.err, w.line(push.ChildLine{Estimate: &e})) }
		job.Checkpoint = func(state []byte) { w.err = errors.Join(w.err, w.line(push.ChildLine{Checkpoint: state})) }
	}
	w.tell(string(gate.StageDecode), 0, 1)
	last, err := phase(ctx, c, job, w.tell)
	if refusal := (*push.Refusal)(nil); errors.As(err, &refusal) {
		last, err = push.ChildLine{Refused: refusal.Reason}, nil
	}
	if err := errors.Join(err, w.err); err != nil {
		return err
	}
	return w.line(last)
}

// phase runs one phase of a module's release checks and returns the output line that
// holds the result.
func phase(ctx context.Context, c *push.ChildJob, job push.Job, tell func(string, uint64, uint64)) (push.ChildLine, error) {
	in := &push.InProcess{Workers: c.Workers, Loaded: forbidNewFiles, CPUTime: cpuTime}
	switch c.Phase {
	case push.PhaseAdmit:
		a, err := in.Admit(ctx, job)
		return push.ChildLine{Admission: a}, err
	case push.PhaseProve:
		return reportLine(in.Prove(ctx, job, tell))
	case push.PhasePayTable:
		return reportLine(in.ComparePayTable(ctx, job))
	}
	return push.ChildLine{}, fmt.Errorf("the job has the unknown phase %q", c.Phase)
}

func reportLine(r *gate.Report, err error) (push.ChildLine, error) {
	if err != nil {
		return push.ChildLine{}, err
	}
	text, err := r.JSON()
	return push.ChildLine{Report: text}, err
}
