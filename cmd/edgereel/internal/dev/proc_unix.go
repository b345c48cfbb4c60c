//go:build unix && !linux

package dev

import (
	"os"
	"syscall"
)

// thaw resumes a stopped (SIGSTOP) process so that it handles pending signals.
func thaw(p *os.Process) { _ = p.Signal(syscall.SIGCONT) }

func alive(pid int) bool { return syscall.Kill(pid, 0) == nil }

// lock takes an exclusive lock on file and reports whether it succeeded. Closing the
// file releases the lock.
func lock(file *os.File) bool {
	return syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil
}
