package outside

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Local is an Adapter for nodes that are processes on this machine.
type Local struct {
	// PID returns the node's current process ID, or 0 if it has none.
	PID func(node string) (int, error)
}

var _ Adapter = Local{}

// Step injects faults with signals. Healing restarts a terminated node with its
// original command. If a supervisor has already restarted the node, the second process
// finds the data directory locked and exits.
func (l Local) Step(_ context.Context, node, fault string) (Step, error) {
	pid, err := l.PID(node)
	if err != nil {
		return Step{}, err
	}
	if pid <= 0 {
		return Step{}, fmt.Errorf("the cluster file has no process ID for %s; pass your own commands for the fault with --inject and --heal", node)
	}
	line, err := commandLine(pid)
	if err != nil {
		return Step{}, fmt.Errorf("inspect %s, process %d: %w", node, pid, err)
	}
	if !slices.Contains(line, "node") {
		return Step{}, fmt.Errorf("process %d is not a node but %q; the cluster file is out of date", pid, strings.Join(line, " "))
	}
	switch fault {
	case Pause:
		return Step{Make: fmt.Sprintf("kill -STOP %d", pid), Heal: fmt.Sprintf("kill -CONT %d", pid)}, nil
	case Kill, Stop:
		signal := map[string]string{Kill: "KILL", Stop: "TERM"}[fault]
		return withRestart(pid, line, Step{Make: fmt.Sprintf("kill -%s %d", signal, pid)})
	}
	return Step{}, fmt.Errorf("%s: %w: only %s, %s and %s are supported without --inject and --heal", fault, ErrCannot, Kill, Pause, Stop)
}

// withRestart sets s.Heal to a command that restarts the process with the same
// arguments, working directory, environment and log file.
func withRestart(pid int, line []string, s Step) (Step, error) {
	proc := filepath.Join("/proc", fmt.Sprint(pid))
	environ, err := os.ReadFile(filepath.Join(proc, "environ"))
	if err != nil {
		return s, fmt.Errorf("read the environment of process %d: %w", pid, err)
	}
	if s.Dir, err = os.Readlink(filepath.Join(proc, "cwd")); err != nil {
		return s, fmt.Errorf("read the working directory of process %d: %w", pid, err)
	}
	program, err := os.Readlink(filepath.Join(proc, "exe"))
	if err != nil {
		return s, fmt.Errorf("read the executable path of process %d: %w", pid, err)
	}
	log, err := os.Readlink(filepath.Join(proc, "fd", "1"))
	if err != nil || !filepath.IsAbs(log) {
		log = os.DevNull // the output went to a pipe or the like, which cannot be reopened
	}
	s.Env = strings.Split(strings.TrimSuffix(string(environ), "\x00"), "\x00")
	words := []string{quote(program)}
	for _, word := range line[1:] {
		words = append(words, quote(word))
	}
	s.Heal = fmt.Sprintf("n=0; while kill -0 %d 2>/dev/null && [ $n -lt 100 ]; do sleep 0.1; n=$((n+1)); done; %s >>%s 2>&1 </dev/null &", pid, strings.Join(words, " "), quote(log))
	return s, nil
}

func commandLine(pid int) ([]string, error) {
	b, err := os.ReadFile(filepath.Join("/proc", fmt.Sprint(pid), "cmdline"))
	if err != nil {
		return nil, err
	}
	return strings.Split(strings.TrimSuffix(string(b), "\x00"), "\x00"), nil
}

// quote quotes word as a single shell argument.
func quote(word string) string {
	if word != "" && !strings.ContainsFunc(word, func(r rune) bool {
		return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-=:,@%+", r)
	}) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
