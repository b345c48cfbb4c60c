package e2e

import (
	"os/exec"
	"syscall"
)

// tie lets the kernel end a child whose test is gone, killed by a time limit
// for instance.
func tie(cmd *exec.Cmd, signal syscall.Signal) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Pdeathsig = signal
}
