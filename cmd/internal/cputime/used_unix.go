//go:build unix

// Package cputime reports the CPU time used by a process, on platforms that support
// it.
package cputime

import (
	"syscall"
	"time"
)

// Used returns the CPU time that this process has used, or 0 if it is unknown.
func Used() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
