//go:build !linux

package transport

import "time"

// preciseSleep falls back to the runtime's timers on this platform.
func preciseSleep(d time.Duration) { <-time.After(d) }
