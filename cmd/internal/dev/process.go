package dev

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"github.com/edgereel/edgereel/internal/child"
)

// exit describes the termination of a node's process.
type exit struct {
	site   int
	pid    int
	reason string
}

// start launches a node's process. When the process exits, an event is sent on the
// ended channel.
func start(executable string, l layout, i int, ended chan<- exit) (*os.Process, error) {
	cmd := exec.Command(executable, "node", "--config", l.configFile(i)) //nolint:noctx // it outlives the call and is stopped by signals
	cmd.Env = nodeEnvironment(os.Environ())
	if err := startChild(cmd, l.logFile(i), func(reason string) { ended <- exit{site: i, pid: cmd.Process.Pid, reason: reason} }); err != nil {
		return nil, fmt.Errorf("start %s: %w", sites[i].node, err)
	}
	return cmd.Process, nil
}

// startChild starts a process that appends its output to a file, and calls ended when it exits.
func startChild(cmd *exec.Cmd, logFile string, ended func(reason string)) error {
	out, err := os.OpenFile(logFile, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	cmd.Stdout, cmd.Stderr = out, out
	child.Detach(cmd)
	wait, err := child.Start(cmd, syscall.SIGKILL)
	_ = out.Close() // the child has its own descriptor
	if err != nil {
		return err
	}
	go func() {
		reason := "exited with code 0"
		if err := wait(); err != nil {
			reason = describe(cmd.ProcessState, err)
		}
		ended(reason)
	}()
	return nil
}

func describe(s *os.ProcessState, err error) string {
	if status, ok := s.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return fmt.Sprintf("killed by signal %d (%s)", int(status.Signal()), status.Signal())
	}
	return "ended: " + err.Error()
}

// nodeEnvironment returns the environment for a node process. It drops EDGEREEL_*
// variables, which could give all three nodes the same name or port. The exceptions
// are the telemetry, limits, checks and raft settings and browser.games_url, which
// the nodes can share.
func nodeEnvironment(environ []string) []string {
	return child.WithoutSettings(environ, "TELEMETRY_", "LIMITS_", "CHECKS_", "RAFT_", "BROWSER_GAMES_URL=")
}

// lastLines returns the last n lines of a log file, indented for an error message.
func lastLines(path string, n int) string {
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close() //nolint:errcheck // only read
	var lines []string
	scanner := bufio.NewScanner(file)
	scanner.Buffer(nil, 1<<20)
	for scanner.Scan() {
		if lines = append(lines, "  "+scanner.Text()); len(lines) > n {
			lines = lines[1:]
		}
	}
	return strings.Join(lines, "\n")
}
