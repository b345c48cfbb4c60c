//go:build !linux

package push

import (
	"os"
	"time"
)

func maxRSS(*os.ProcessState) int64 { return 0 }

func cpuTimeOf(int) time.Duration { return 0 }

func setIdlePriority(int) bool { return true }
