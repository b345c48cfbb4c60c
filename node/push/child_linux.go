package push

import (
	"os"
	"os/exec"
	"syscall"
)

// confine shields the child from terminal signals and makes the kernel kill it when
// this process exits. The child applies its other restrictions itself.
func confine(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// maxRSS returns the peak resident memory of the process in bytes.
func maxRSS(s *os.ProcessState) int64 {
	if u, ok := s.SysUsage().(*syscall.Rusage); ok {
		return u.Maxrss << 10
	}
	return 0
}
