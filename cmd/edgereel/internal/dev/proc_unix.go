//go:build unix && !linux

package dev

import (
	"os"
	"os/exec"
	"syscall"
)

// detach shields the child from the terminal's Ctrl-C, because this process stops its
// children itself. Unlike on Linux, the child survives if this process is killed.
func detach(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
}

// thaw resumes a stopped (SIGSTOP) process so that it handles pending signals.
func thaw(p *os.Process) { _ = p.Signal(syscall.SIGCONT) }

func alive(pid int) bool { return syscall.Kill(pid, 0) == nil }

// lock takes an exclusive lock on file and reports whether it succeeded. Closing the
// file releases the lock.
func lock(file *os.File) bool {
	return syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil
}
