package processes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"github.com/edgereel/edgereel/internal/child"
)

// Process is one run of a node's binary. When the process exits, a goroutine stores a
// description of the exit in the how field and then closes the ended channel.
type Process struct {
	cmd   *exec.Cmd
	ended chan struct{}
	how   string
}

// Start starts a node with its existing files. The node must not be running.
func (c *Cluster) Start(name string) error {
	m, err := c.member(name)
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if p := c.nodes[name]; p != nil {
		if ended, _ := p.Ended(); !ended {
			return fmt.Errorf("start %s: already running as process %d", name, p.PID())
		}
	}
	err = c.links.Open(name)
	var p *Process
	if err == nil {
		p, err = c.launch(m, m.logFile(), func() {
			if err := c.links.Shut(m.name); err != nil {
				c.cfg.Logger.Warn("cannot close the proxy port of an exited node", "node", m.name, "error", err)
			}
		}, m.env...)
	}
	if err != nil {
		return fmt.Errorf("start %s: %w", name, err)
	}
	c.nodes[name] = p
	return nil
}

// launch starts a node process and a goroutine that waits for it to exit.
func (c *Cluster) launch(m *member, logFile string, onExit func(), env ...string) (*Process, error) {
	out, err := os.OpenFile(logFile, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, fmt.Errorf("open its log: %w", err)
	}
	executable := c.cfg.Executable
	if other := c.builds[m.name]; other != "" {
		executable = other
	}
	cmd := exec.Command(executable, "node", "--config", c.made.Config(m.name)) //nolint:noctx // the binary under test; it outlives the call and is stopped by signals
	cmd.Stdout, cmd.Stderr, cmd.Env = out, out, append(child.WithoutSettings(os.Environ()), env...)
	child.Detach(cmd)
	wait, err := child.Start(cmd, syscall.SIGKILL)
	_ = out.Close() // the child has its own descriptor
	if err != nil {
		return nil, err
	}
	p := &Process{cmd: cmd, ended: make(chan struct{})}
	c.exits.Go(func() {
		p.how = describe(wait())
		onExit()
		close(p.ended)
	})
	return p, nil
}

func describe(err error) string {
	var ended *exec.ExitError
	switch {
	case err == nil:
		return "ended with exit code 0"
	case errors.As(err, &ended):
		if status, ok := ended.Sys().(syscall.WaitStatus); ok && status.Signaled() {
			return "was killed by " + status.Signal().String()
		}
		return fmt.Sprintf("ended with exit code %d", ended.ExitCode())
	}
	return "ended: " + err.Error()
}

// Use sets the binary that the given nodes run from their next start.
func (c *Cluster) Use(executable string, nodes ...string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range nodes {
		c.builds[name] = executable
	}
}

// Node returns a node's current or most recent process.
func (c *Cluster) Node(name string) (*Process, error) {
	if p := c.process(name); p != nil {
		return p, nil
	}
	return nil, fmt.Errorf("node %q was never started", name)
}

// PID returns the process ID.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Ended reports whether the process has exited, and describes how.
func (p *Process) Ended() (bool, string) {
	select {
	case <-p.ended:
		return true, p.how
	default:
		return false, ""
	}
}

// Wait waits until the process exits or ctx is canceled.
func (p *Process) Wait(ctx context.Context) error {
	select {
	case <-p.ended:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for process %d to end: %w", p.PID(), ctx.Err())
	}
}

// signal sends s, or does nothing if the process has exited. os.Process remembers the
// exit, so it never signals an unrelated process that has reused the ID.
func (p *Process) signal(s os.Signal) { _ = p.cmd.Process.Signal(s) }

// Kill sends SIGKILL.
func (p *Process) Kill() { p.signal(syscall.SIGKILL) }

// Stop sends SIGTERM, which starts a graceful shutdown.
func (p *Process) Stop() { p.signal(syscall.SIGTERM) }

// Pause suspends the process with SIGSTOP.
func (p *Process) Pause() { p.signal(syscall.SIGSTOP) }

// Resume continues a paused process with SIGCONT.
func (p *Process) Resume() { p.signal(syscall.SIGCONT) }

// LogFile returns the path of a node's log, which is appended to across restarts.
func (c *Cluster) LogFile(name string) (string, error) {
	m, err := c.member(name)
	if err != nil {
		return "", err
	}
	return m.logFile(), nil
}

// LastLines returns the last count lines of a node's log.
func (c *Cluster) LastLines(name string, count int) string {
	m, err := c.member(name)
	if err != nil {
		return ""
	}
	b, err := os.ReadFile(m.logFile())
	if err != nil {
		return ""
	}
	lines := strings.Split(strings.TrimSpace(string(b)), "\n")
	return strings.Join(lines[max(len(lines)-count, 0):], "\n")
}
