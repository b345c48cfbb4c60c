package bench

import (
	"fmt"
	"os"
	"strings"
)

// peakMemoryMiB returns the peak resident memory of a local process, or 0 if it is unknown.
func peakMemoryMiB(pid int) float64 { return statusMiB(pid, "VmHWM:") }

// residentMemoryMiB is like peakMemoryMiB, but returns the current value.
func residentMemoryMiB(pid int) float64 { return statusMiB(pid, "VmRSS:") }

func statusMiB(pid int, label string) float64 {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // only Linux has the file
	_, value, _ := strings.Cut(string(status), label)
	var kib float64
	if _, err := fmt.Sscan(value, &kib); err != nil {
		return 0
	}
	return kib / 1024
}
