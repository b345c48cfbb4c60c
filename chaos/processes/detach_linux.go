package processes

import (
	"os/exec"
	"syscall"
)

// detach shields the child from terminal signals and makes the kernel kill it when
// this process dies.
func detach(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
