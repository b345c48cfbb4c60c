//go:build !unix

// Package cputime reports the CPU time used by a process, on platforms that support
// it.
package cputime

import "time"

// Used always returns 0 on this platform.
func Used() time.Duration { return 0 }
