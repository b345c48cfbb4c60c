package cputime

import (
	"os"
	"strconv"
	"strings"
	"time"
)

// ticksPerSecond converts the CPU times in /proc/PID/stat to seconds. It is 100 on
// every Linux platform that Go supports.
const ticksPerSecond = 100

// Of returns the CPU time that a local process has used, or 0 if it is unknown.
func Of(pid int) time.Duration {
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		return 0
	}
	// The command name may contain spaces and parentheses, so split only the text
	// after it into fields.
	end := strings.LastIndex(string(text), ") ")
	if end < 0 {
		return 0
	}
	fields := strings.Fields(string(text)[end+2:])
	if len(fields) < 13 {
		return 0
	}
	user, errUser := strconv.ParseInt(fields[11], 10, 64)
	system, errSystem := strconv.ParseInt(fields[12], 10, 64)
	if errUser != nil || errSystem != nil {
		return 0
	}
	return time.Duration(user+system) * time.Second / ticksPerSecond
}
