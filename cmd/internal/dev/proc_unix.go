//go:build unix && !linux

package dev

import (
	"os"
	"syscall"
)

// thaw resumes a stopped (SIGSTOP) process so that it handles pending signals.
func thaw(p *os.Process) { _ = p.Signal(syscall.SIGCONT) }

func alive(pid int) bool { return syscall.Kill(pid, 0) == nil }
