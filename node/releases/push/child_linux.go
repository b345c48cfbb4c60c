package push

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// maxRSS returns the peak resident memory of the process in bytes.
func maxRSS(s *os.ProcessState) int64 {
	if u, ok := s.SysUsage().(*syscall.Rusage); ok {
		return u.Maxrss << 10
	}
	return 0
}

// cpuTimeOf returns the CPU time of a running process, or 0 if it cannot be read.
func cpuTimeOf(pid int) time.Duration {
	const userField, tick = 11, 10 * time.Millisecond // see proc_pid_stat(5)
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	if len(fields) < userField+2 {
		return 0
	}
	user, _ := strconv.Atoi(string(fields[userField]))
	system, _ := strconv.Atoi(string(fields[userField+1]))
	return time.Duration(user+system) * tick
}

// setIdlePriority moves the threads of a process to SCHED_IDLE, so that any other thread
// preempts them at once. It reports whether they all had that policy already, in which case
// every future thread inherits it.
func setIdlePriority(pid int) (complete bool) {
	threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	complete = err == nil
	for _, thread := range threads {
		id, err := strconv.Atoi(thread.Name())
		if err != nil {
			continue
		}
		if attr, err := unix.SchedGetAttr(id, 0); err == nil && attr.Policy != unix.SCHED_IDLE {
			attr.Policy, complete = unix.SCHED_IDLE, false
			_ = unix.SchedSetAttr(id, attr, 0) // on failure, the thread keeps its low priority
		}
	}
	return complete
}
