//go:build !linux

package gatechild

import (
	"errors"
	"time"
)

// limitAndStartAgain always fails, because the sandbox requires Linux.
func limitAndStartAgain(Options, []string) error {
	return errors.New("modules can be checked on Linux only: this system cannot limit the memory of a process")
}

func forbidNewFiles() error { return nil }

func cpuTime() time.Duration { return 0 }
