package dev

import (
	"bytes"
	"fmt"
	"os"
	"syscall"
)

// thaw resumes a stopped (SIGSTOP) process so that it handles pending signals.
func thaw(p *os.Process) { _ = p.Signal(syscall.SIGCONT) }

// alive reports whether a process is running. A zombie counts as dead, because a
// script that started it may never reap it.
func alive(pid int) bool {
	if syscall.Kill(pid, 0) != nil {
		return false
	}
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	// The state follows the command name, which is in parentheses and may contain any
	// character.
	name := bytes.LastIndexByte(stat, ')')
	return err != nil || !bytes.HasPrefix(stat[name+1:], []byte(" Z"))
}
