package push

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/internal/child"
)

// Limits are the resource limits of the child process that runs one phase.
type Limits struct {
	// CPU is the total CPU time of all threads, in whole seconds.
	CPU time.Duration
	// MemoryBytes limits the writable memory that the child may map.
	MemoryBytes int64
	// Wall is a wall-clock timeout, for a child that hangs without using CPU. If the job has
	// a budget, the timeout restarts whenever the child reports progress.
	Wall time.Duration
}

// AdmitLimits returns the default limits of the admission phase, which compiles and
// starts a module.
func AdmitLimits() Limits {
	return Limits{CPU: 10 * time.Second, MemoryBytes: 1 << 30, Wall: 5 * time.Minute}
}

// ProveLimits returns the default limits of the proof phase, which runs the full
// release check. A job's budget is added to the CPU limit.
func ProveLimits() Limits {
	return Limits{CPU: 30 * time.Minute, MemoryBytes: 3 << 30, Wall: 2 * time.Hour}
}

// payTableLimits returns the limits of a revision's comparison, which normally takes about a second.
func payTableLimits() Limits {
	return Limits{CPU: 2 * time.Minute, MemoryBytes: ProveLimits().MemoryBytes, Wall: 10 * time.Minute}
}

const (
	// maxLine limits a line of the child's output. The report is the longest line.
	maxLine = 64 << 20
	// keepStderr is how many bytes of the child's stderr are kept to diagnose a crash.
	keepStderr = 64 << 10
	// cpuGrain is the tolerance for deciding that a child was killed by its CPU limit.
	// The kernel may kill a process slightly before its reported CPU time reaches the
	// limit.
	cpuGrain = time.Second
	// idleAfter is the CPU time after which a check gets only cores that nothing else wants.
	// Until then it has a low priority, so that even a busy node produces an estimate.
	idleAfter = 30 * time.Second
	// maxWorkers limits the default number of workers, which share one memory limit.
	maxWorkers = 32
)

// Child is a [Gate] that runs each phase in a child process under limits that the
// kernel enforces. The child has an empty environment, an empty working directory and
// no open files except its three standard pipes. It is killed if this process exits.
// Do not modify the fields after first use.
type Child struct {
	// Command is the binary to run and the arguments that precede the limit flags. If
	// it is nil, the current binary is run with the gate-child command.
	Command []string
	// Admission and Proof are the limits of the two phases. Zero fields take their
	// values from AdmitLimits and ProveLimits.
	Admission, Proof Limits
	// Workers is the number of concurrent simulation workers. Zero means all CPUs, up to
	// 32, or half of them if priorities cannot protect the node.
	Workers int
}

var _ Gate = (*Child)(nil)

// Admit compiles and starts the module in a child process, and returns its manifest.
func (c *Child) Admit(ctx context.Context, job Job) (*Admission, error) {
	last, err := c.run(ctx, PhaseAdmit, c.Admission.or(AdmitLimits().withTable(job, hashTimePerMiB)), job, func(string, uint64, uint64) {})
	if err != nil {
		return nil, err
	}
	if last.Admission == nil || last.Admission.Manifest == nil {
		return nil, errors.New("check a module: the admission ended without a manifest")
	}
	return last.Admission, nil
}

// Prove runs the full release check in a child process.
func (c *Child) Prove(ctx context.Context, job Job, tell func(string, uint64, uint64)) (*gate.Report, error) {
	limits := ProveLimits().withTable(job, booksTimePerMiB)
	limits.CPU += job.Budget
	return c.report(ctx, PhaseProve, c.Proof.or(limits), job, tell)
}

// ComparePayTable compares the pay table in a child process.
func (c *Child) ComparePayTable(ctx context.Context, job Job) (*gate.Report, error) {
	limits := payTableLimits().withTable(job, hashTimePerMiB)
	return c.report(ctx, PhasePayTable, limits, job, func(string, uint64, uint64) {})
}

// report runs a phase whose result is a report.
func (c *Child) report(
	ctx context.Context, phase string, l Limits, job Job, tell func(string, uint64, uint64),
) (*gate.Report, error) {
	last, err := c.run(ctx, phase, l, job, tell)
	if err != nil {
		return nil, err
	}
	r, err := gate.ParseReport(last.Report)
	if err != nil {
		return nil, fmt.Errorf("check a module: %w", err)
	}
	return r, nil
}

// These are generous estimates of the CPU time to hash a table, and to parse its books.
const (
	hashTimePerMiB  = 20 * time.Millisecond
	booksTimePerMiB = 500 * time.Millisecond
)

// withTable adds the time to read the job's table, if it has one, and memory for its lists.
func (l Limits) withTable(job Job, perMiB time.Duration) Limits {
	info, err := os.Stat(job.Module)
	if err != nil || !table.IsFile(job.Module) {
		return l
	}
	const wallFactor = 10 // the child has a low priority
	cpu := (time.Duration(info.Size()>>20) * perMiB).Truncate(time.Second)
	return Limits{CPU: l.CPU + cpu, MemoryBytes: l.MemoryBytes + min(info.Size(), table.MaxListBytes), Wall: l.Wall + wallFactor*cpu}
}

func (l Limits) or(d Limits) Limits {
	return Limits{CPU: cmp.Or(l.CPU, d.CPU), MemoryBytes: cmp.Or(l.MemoryBytes, d.MemoryBytes), Wall: cmp.Or(l.Wall, d.Wall)}
}

// run runs one phase and returns the child's final output line.
func (c *Child) run(ctx context.Context, phase string, l Limits, job Job, tell func(string, uint64, uint64)) (*ChildLine, error) {
	ctx, stopGuard := guardMemory(ctx, os.DirFS("/"))
	defer stopGuard()
	timed, cancel := context.WithCancel(ctx)
	defer cancel()
	timeout := time.AfterFunc(l.Wall, cancel)
	defer timeout.Stop()
	dir, err := os.MkdirTemp("", "edgereel-gate-*")
	if err != nil {
		return nil, fmt.Errorf("check a module: create a temporary directory: %w", err)
	}
	defer func() { _ = os.Remove(dir) }() // a non-empty directory is left for inspection
	input, err := json.Marshal(ChildJob{
		Version: ChildVersion, Phase: phase, Module: job.Module, Digest: hex.EncodeToString(job.Digest[:]), PAR: job.PAR,
		Rounds: job.Rounds, MaxRounds: job.MaxRounds, MarginRTP: job.MarginRTP, Seed: job.Seed, FloorRTP: job.FloorRTP, Workers: c.workers(), MemoryBytes: l.MemoryBytes / 4 * 3,
		Budget: job.Budget, Resume: job.Resume,
	})
	if err != nil {
		return nil, fmt.Errorf("check a module: %w", err)
	}
	cmd, err := c.command(timed, l)
	if err != nil {
		return nil, fmt.Errorf("check a module: %w", err)
	}
	stderr := &head{}
	cmd.Dir, cmd.Env, cmd.Stdin, cmd.Stderr = dir, []string{}, bytes.NewReader(input), stderr
	cmd.WaitDelay = 5 * time.Second
	p := &phaseRun{phase: phase, limits: l, job: job, timeout: timeout, tell: tell, stage: string(gate.StageDecode)}
	err = p.start(cmd)
	if err != nil {
		return nil, fmt.Errorf("check a module: start %s: %w", cmd.Path, err)
	}
	return p.ended(ctx, timed, cmd.ProcessState, stderr.text())
}

func (c *Child) workers() int {
	if c.Workers > 0 {
		return c.Workers
	}
	cores := runtime.GOMAXPROCS(0)
	if runtime.GOOS != "linux" || cores < runtime.NumCPU() {
		// A container's CPU limit counts time of any priority, and throttles the node too.
		cores /= 2
	}
	return min(max(1, cores), maxWorkers)
}

func (c *Child) command(ctx context.Context, l Limits) (*exec.Cmd, error) {
	line := c.Command
	if line == nil {
		program, err := os.Executable()
		if err != nil {
			return nil, fmt.Errorf("find the current binary: %w", err)
		}
		line = []string{program, "gate-child"}
	}
	line = append(slices.Clip(line), "--cpu-seconds", strconv.FormatInt(int64(l.CPU/time.Second), 10), "--memory-bytes", strconv.FormatInt(l.MemoryBytes, 10))
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	child.Detach(cmd)
	return cmd, nil
}

// phaseRun tracks one child process.
type phaseRun struct {
	phase   string
	limits  Limits
	job     Job
	timeout *time.Timer
	tell    func(string, uint64, uint64)

	stage   string // the last stage that the child reported
	idle    bool   // the child has idle priority
	last    *ChildLine
	garbled error
	waited  error
}

// start runs cmd and waits for it to exit. It returns an error only if cmd could not
// be started.
func (p *phaseRun) start(cmd *exec.Cmd) error {
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	wait, err := child.Start(cmd, syscall.SIGKILL)
	if err != nil {
		return err
	}
	p.garbled = p.listen(out, cmd.Process.Pid)
	if p.garbled != nil {
		_ = cmd.Process.Kill() // its output is no longer being read
	}
	p.waited = wait()
	return nil
}

// listen reads the child's lines until it closes its output.
func (p *phaseRun) listen(out io.Reader, pid int) error {
	lines := bufio.NewScanner(out)
	lines.Buffer(nil, maxLine)
	for lines.Scan() {
		var line ChildLine
		if err := json.Unmarshal(lines.Bytes(), &line); err != nil {
			return fmt.Errorf("decode the child's output: %w", err)
		}
		if line.Version != ChildVersion {
			return fmt.Errorf("the child uses protocol version %d, but this node uses %d: the binary was replaced while the node was running; restart the node", line.Version, ChildVersion)
		}
		if p.job.Budget > 0 {
			p.timeout.Reset(p.limits.Wall)
		}
		p.idle = p.idle || cpuTimeOf(pid) >= idleAfter && setIdlePriority(pid)
		p.handle(&line)
	}
	return lines.Err()
}

func (p *phaseRun) handle(line *ChildLine) {
	switch {
	case line.Stage != "":
		p.stage = line.Stage
		p.tell(line.Stage, line.Done, line.Total)
	case line.Estimate != nil:
		if p.job.Estimate != nil {
			p.job.Estimate(*line.Estimate)
		}
	case line.Checkpoint != nil:
		if p.job.Checkpoint != nil {
			p.job.Checkpoint(line.Checkpoint)
		}
	default:
		p.last = line
	}
}

// ended interprets the child's exit. On success, it returns the final output line. If
// the module caused the failure, the error is a *Refusal. Other errors mean that the
// call was canceled or this machine has a problem.
func (p *phaseRun) ended(asked, timed context.Context, s *os.ProcessState, stderr string) (*ChildLine, error) {
	const what = "check a module: %w"
	cpu := s.UserTime() + s.SystemTime()
	switch l := p.last; {
	case asked.Err() != nil:
		return nil, fmt.Errorf(what, context.Cause(asked))
	case s.Success() && l != nil && l.Refused != "":
		return nil, &Refusal{Stage: p.stage, Reason: l.Refused}
	case s.Success() && l != nil && l.Failed != "":
		return nil, fmt.Errorf(what, errors.New(l.Failed))
	case s.Success() && l != nil && p.garbled == nil:
		return l, nil
	case cpu+cpuGrain >= p.limits.CPU:
		return nil, p.refuse("took more than %d seconds of CPU time %s", int64(p.limits.CPU/time.Second), p.doing())
	case timed.Err() != nil:
		return nil, p.refuse("did not finish within %s %s", p.limits.Wall, p.doing())
	case outOfMemory(stderr) || maxRSS(s) >= p.limits.MemoryBytes/10*9:
		return nil, p.refuse("took more than %d MiB of memory %s", p.limits.MemoryBytes>>20, p.doing())
	case p.garbled != nil:
		return nil, fmt.Errorf(what, p.garbled)
	case killedFromOutside(s):
		// The child was within its limits, so the OOM killer or an administrator
		// killed it. That is not the module's fault.
		return nil, fmt.Errorf(what, fmt.Errorf("the child process was killed externally (%s)", s))
	}
	return nil, p.refuse("crashed the check %s (%s): %s", p.doing(), s, firstLine(stderr))
}

func (p *phaseRun) refuse(format string, args ...any) error {
	return &Refusal{Stage: p.stage, Reason: "the module " + fmt.Sprintf(format, args...)}
}

func (p *phaseRun) doing() string {
	if p.phase == PhaseAdmit {
		return "while being decoded, compiled and started"
	}
	if p.phase == PhasePayTable {
		return "while its wins were compared with the pay table"
	}
	return fmt.Sprintf("in the stage %q of its check", p.stage)
}

func killedFromOutside(s *os.ProcessState) bool {
	status, ok := s.Sys().(syscall.WaitStatus)
	return ok && status.Signaled() && (status.Signal() == syscall.SIGKILL || status.Signal() == syscall.SIGTERM)
}

// outOfMemory reports whether stderr shows that the Go runtime failed to allocate
// memory.
func outOfMemory(stderr string) bool {
	for _, sign := range []string{"out of memory", "cannot allocate memory", "failed to create new OS thread"} {
		if strings.Contains(stderr, sign) {
			return true
		}
	}
	return false
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	if line == "" {
		return "no error output"
	}
	return line[:min(len(line), 200)]
}

// head is a writer that keeps only the first keepStderr bytes.
type head struct{ b []byte }

func (t *head) Write(b []byte) (int, error) {
	t.b = append(t.b, b[:min(len(b), keepStderr-len(t.b))]...)
	return len(b), nil
}

func (t *head) text() string { return string(t.b) }
