//go:build !linux

package cputime

import "time"

// Of always returns 0 on this platform.
func Of(int) time.Duration { return 0 }
