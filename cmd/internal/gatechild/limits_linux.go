package gatechild

import (
	"fmt"
	"os"
	"runtime"
	"syscall"
	"time"
)

const (
	prSetNoNewPrivs = 38
	// niceness lowers this process's CPU priority, so that checking a module does not
	// slow down the node that serves players.
	niceness = 10
)

// limitAndStartAgain sets the limits and re-executes the program. Some settings apply
// per thread, and only the calling thread survives an exec. Setting them on a locked
// thread just before the exec makes every thread of the new program inherit them.
func limitAndStartAgain(o Options, args []string) error {
	runtime.LockOSThread() // stays locked until the exec
	// If memory runs out, the kernel must kill this process and not the node. A host without /proc
	// can still check games.
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0)
	for _, l := range []struct {
		name     string
		resource int
		most     uint64
	}{
		{"CPU time", syscall.RLIMIT_CPU, o.CPUSeconds},
		{"core files", syscall.RLIMIT_CORE, 0},
		{"written files", syscall.RLIMIT_FSIZE, 0},
		// Limit writable mappings rather than address space, because the Go runtime
		// reserves far more address space than it uses.
		{"memory", syscall.RLIMIT_DATA, dataLimit(o.MemoryBytes)},
	} {
		if err := syscall.Setrlimit(l.resource, &syscall.Rlimit{Cur: l.most, Max: l.most}); err != nil {
			return fmt.Errorf("limit %s to %d: %w", l.name, l.most, err)
		}
	}
	if _, _, errno := syscall.RawSyscall6(syscall.SYS_PRCTL, prSetNoNewPrivs, 1, 0, 0, 0, 0); errno != 0 {
		return fmt.Errorf("set no_new_privs: %w", errno)
	}
	if err := syscall.Setpriority(syscall.PRIO_PROCESS, 0, niceness); err != nil {
		return fmt.Errorf("lower the priority: %w", err)
	}
	keepNoFiles()
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find the executable: %w", err)
	}
	return fmt.Errorf("re-execute: %w", syscall.Exec(program, append([]string{program}, args...), []string{}))
}

// keepNoFiles marks every descriptor except the standard streams as close-on-exec. The
// node may have inherited descriptors without that flag.
func keepNoFiles() {
	const closeRange, markOnly = 436, 4
	if _, _, errno := syscall.RawSyscall(closeRange, 3, uintptr(^uint32(0)), markOnly); errno == 0 {
		return
	}
	for fd := 3; fd < 1<<16; fd++ { // fallback for Linux before 5.11
		syscall.CloseOnExec(fd)
	}
}

// forbidNewFiles stops the process from opening files. It is called once the module
// has been read. The Go runtime opens file descriptors when a timer is first used, so
// forbidNewFiles uses a timer before it sets the limit.
func forbidNewFiles() error {
	timer := time.NewTimer(0)
	<-timer.C
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{}); err != nil {
		return fmt.Errorf("limit open files: %w", err)
	}
	return nil
}

// cpuTime returns the CPU time that this process has used.
func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // it fails only for invalid arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
