//go:build unix

package bench

import (
	"context"
	"os"
	"syscall"
)

// freezing returns an injection that suspends and resumes a process.
func freezing(signal func(os.Signal) func(context.Context, string) error) (injection, error) {
	return injection{signal(syscall.SIGSTOP), signal(syscall.SIGCONT)}, nil
}
