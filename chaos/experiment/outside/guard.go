package outside

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Status lines that a guard process prints.
const (
	saidMade   = "made"
	saidHealed = "healed"
)

// commandLimit is how long one command may run.
const commandLimit = 2 * time.Minute

// Guard is the main function of a guard process, which makes sure that a fault is
// healed even if the parent process dies. It reads a Step from its input and injects
// the fault. It heals the fault when the input is closed, or when no heartbeat arrives
// within the lease duration. If the injection is still running then, it gets half of [Lease]
// to finish. Guard ignores SIGINT, SIGTERM, SIGHUP and SIGPIPE, so that it can outlive its parent.
func Guard(in io.Reader, out io.Writer, lease time.Duration) error {
	// With signal.Ignore, the commands and all their children would ignore the signals too.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, 1<<20)
	if !lines.Scan() {
		return errors.New("the guard expects a step on standard input; it is only meant to be started by edgereel-chaos")
	}
	var s Step
	if err := json.Unmarshal(lines.Bytes(), &s); err != nil {
		return fmt.Errorf("read the guard's step: %w", err)
	}
	injecting, stop := context.WithCancel(context.Background())
	defer stop()
	released := make(chan struct{})
	go func() {
		awaitRelease(lines, lease)
		close(released)
		time.AfterFunc(Lease/2, stop)
	}()
	failed := s.run(injecting, s.Make)
	if failed == nil {
		fmt.Fprintln(out, saidMade)
		<-released
	}
	// A failed command may have injected part of the fault.
	if err := s.heal(); err != nil {
		return errors.Join(failed, err)
	}
	fmt.Fprintln(out, saidHealed)
	return failed
}

// awaitRelease returns when the heartbeats end or pause for the lease duration.
func awaitRelease(lines *bufio.Scanner, lease time.Duration) {
	signs := make(chan struct{})
	go func() {
		defer close(signs)
		for lines.Scan() {
			signs <- struct{}{}
		}
	}()
	silence := time.NewTimer(lease)
	defer silence.Stop()
	for waiting := true; waiting; {
		select {
		case _, waiting = <-signs:
			silence.Reset(lease)
		case <-silence.C:
			waiting = false
		}
	}
}

// healTries is the maximum number of times that the heal command is run. The pause
// between attempts grows.
const healTries = 6

func (s Step) heal() error {
	var err error
	for try := range healTries {
		if err = s.run(context.Background(), s.Heal); err == nil {
			return nil
		}
		<-time.After(time.Duration(1<<try) * 100 * time.Millisecond)
	}
	return fmt.Errorf("the fault is not healed: %w", err)
}

func (s Step) run(ctx context.Context, line string) error {
	if line == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, commandLimit)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-c", line)
	// A child of the shell must not inject the fault after it has been healed.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.Dir, cmd.Env = s.Dir, s.Env
	// Collect the output in a file rather than a pipe. If the command restarts a node,
	// the node would inherit the pipe and keep it open, and cmd.Run would never
	// return.
	said, err := os.CreateTemp("", "edgereel-chaos-*")
	if err != nil {
		return fmt.Errorf("run %q: %w", line, err)
	}
	defer func() { _ = errors.Join(said.Close(), os.Remove(said.Name())) }()
	cmd.Stdout, cmd.Stderr = said, said
	if err := cmd.Run(); err != nil {
		if ctx.Err() != nil {
			err = errors.New("it did not exit in time and was killed")
		}
		text, _ := os.ReadFile(said.Name()) // best effort, for the error message
		return fmt.Errorf("run %q: %w: %s", line, err, strings.TrimSpace(string(text)))
	}
	return nil
}

// Hold starts a guard process that injects the fault s, and returns a function that
// heals the fault. Until then, Hold sends heartbeats in the background. If they stop,
// the guard heals the fault by itself. The command line must start a program that
// calls Guard.
//
// If the injection fails or ctx ends first, the guard heals at once. Hold then returns the
// function along with the error, and the caller may use it to wait for the outcome.
func Hold(ctx context.Context, command []string, s Step) (heal func(context.Context) error, err error) {
	guard := exec.Command(command[0], command[1:]...) //nolint:noctx,gosec // this is our own binary, and it must outlive the caller
	guard.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	to, err := guard.StdinPipe()
	if err != nil {
		return nil, fmt.Errorf("start a guard: %w", err)
	}
	from, err := guard.StdoutPipe()
	if err != nil {
		return nil, fmt.Errorf("start a guard: %w", err)
	}
	var complaint strings.Builder
	guard.Stderr = &complaint
	if err := guard.Start(); err != nil {
		return nil, fmt.Errorf("start a guard: %w", err)
	}
	h := &held{to: to, made: make(chan struct{}), ended: make(chan struct{})}
	go func() {
		defer close(h.ended)
		for said := bufio.NewScanner(from); said.Scan(); {
			switch said.Text() {
			case saidMade:
				close(h.made)
			case saidHealed:
				h.healed = true
			}
		}
		if err := guard.Wait(); err != nil {
			h.complaint = cmp.Or(strings.TrimSpace(complaint.String()), err.Error())
		}
	}()
	if err = json.NewEncoder(to).Encode(s); err == nil {
		h.work.Go(h.live)
		select {
		case <-h.made:
			return h.heal, nil
		case <-h.ended:
			err = h.failure()
		case <-ctx.Done():
			err = fmt.Errorf("wait for the guard: %w", ctx.Err())
		}
	}
	_ = to.Close() // makes the guard heal the fault
	return h.heal, err
}

// held is a handle to the child process that runs Guard for one fault.
type held struct {
	to          io.WriteCloser
	made, ended chan struct{}
	work        sync.WaitGroup
	// These fields are set before ended is closed.
	healed    bool
	complaint string
}

func (h *held) failure() error { return fmt.Errorf("the guard gave up: %s", h.complaint) }

// live sends heartbeats to the child process, which heals the fault if they stop.
func (h *held) live() {
	tick := time.NewTicker(Lease / 5)
	defer tick.Stop()
	for {
		select {
		case <-h.ended:
			return
		case <-tick.C:
			_, _ = io.WriteString(h.to, "\n") // if the guard has exited, h.heal returns the error
		}
	}
}

func (h *held) heal(ctx context.Context) error {
	_ = h.to.Close()
	select {
	case <-h.ended:
	case <-ctx.Done():
		return fmt.Errorf("wait for the guard: %w", ctx.Err())
	}
	if h.work.Wait(); !h.healed {
		return h.failure()
	}
	return nil
}
