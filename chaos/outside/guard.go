package outside

import (
	"bufio"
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

// Guard is the main function of a guard process, which makes sure that a fault is
// healed even if the parent process dies. It reads a Step from its input and injects
// the fault. It heals the fault when the input is closed, or when no heartbeat arrives
// within the lease duration. It ignores SIGINT, SIGTERM, SIGHUP and SIGPIPE, so that
// it can outlive its parent.
func Guard(in io.Reader, out io.Writer, lease time.Duration) error {
	signal.Ignore(syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, 1<<20)
	if !lines.Scan() {
		return errors.New("the guard expects a step on standard input; it is only meant to be started by edgereel-chaos")
	}
	var s Step
	if err := json.Unmarshal(lines.Bytes(), &s); err != nil {
		return fmt.Errorf("read the guard's step: %w", err)
	}
	if err := s.run(s.Make); err != nil {
		// Heal anyway, because the failed command may have injected part of the fault.
		return errors.Join(err, s.run(s.Heal))
	}
	fmt.Fprintln(out, saidMade)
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
	if err := s.heal(); err != nil {
		return err
	}
	fmt.Fprintln(out, saidHealed)
	return nil
}

// healTries is the maximum number of times that the heal command is run. The pause
// between attempts grows.
const healTries = 6

func (s Step) heal() error {
	var err error
	for try := range healTries {
		if err = s.run(s.Heal); err == nil {
			return nil
		}
		<-time.After(time.Duration(1<<try) * 100 * time.Millisecond)
	}
	return fmt.Errorf("the fault is not healed: %w", err)
}

func (s Step) run(line string) error {
	if line == "" {
		return nil
	}
	cmd := exec.Command("sh", "-c", line) //nolint:noctx // the command must finish even if the parent exits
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
		text, _ := os.ReadFile(said.Name()) // best effort, for the error message
		return fmt.Errorf("run %q: %w: %s", line, err, strings.TrimSpace(string(text)))
	}
	return nil
}

// Hold starts a guard process that injects the fault s, and returns a function that
// heals the fault. Until then, Hold sends heartbeats in the background. If they stop,
// the guard heals the fault by itself. The command line must start a program that
// calls Guard.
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
	words := make(chan string, 2)
	ended := make(chan error, 1)
	go func() {
		for said := bufio.NewScanner(from); said.Scan(); {
			words <- said.Text()
		}
		close(words)
		if err := guard.Wait(); err != nil {
			ended <- fmt.Errorf("%w: %s", err, strings.TrimSpace(complaint.String()))
			return
		}
		ended <- nil
	}()
	h := &held{to: to, words: words, ended: ended, stop: make(chan struct{})}
	text, err := json.Marshal(s)
	if err == nil {
		_, err = to.Write(append(text, '\n'))
	}
	if err == nil {
		err = h.await(ctx, saidMade)
	}
	if err != nil {
		_ = to.Close() // makes the guard heal the fault
		return nil, err
	}
	h.work.Go(h.live)
	return h.heal, nil
}

// held is a handle to the child process that runs Guard for one fault.
type held struct {
	to    io.WriteCloser
	words <-chan string
	ended <-chan error
	stop  chan struct{}
	once  sync.Once
	work  sync.WaitGroup
}

func (h *held) await(ctx context.Context, word string) error {
	select {
	case said := <-h.words:
		if said == word {
			return nil
		}
		return fmt.Errorf("the guard gave up: %w", <-h.ended)
	case <-ctx.Done():
		return fmt.Errorf("wait for the guard: %w", ctx.Err())
	}
}

// live sends heartbeats to the child process, which heals the fault if they stop.
func (h *held) live() {
	tick := time.NewTicker(Lease / 5)
	defer tick.Stop()
	for {
		select {
		case <-h.stop:
			return
		case <-tick.C:
			_, _ = io.WriteString(h.to, "\n") // if the guard has exited, h.heal returns the error
		}
	}
}

func (h *held) heal(ctx context.Context) error {
	h.once.Do(func() { close(h.stop) })
	h.work.Wait()
	_ = h.to.Close()
	return h.await(ctx, saidHealed)
}
