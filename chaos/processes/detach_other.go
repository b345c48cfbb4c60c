//go:build unix && !linux

package processes

import (
	"os/exec"
	"syscall"
)

// detach shields the child from terminal signals. On these systems the kernel cannot
// kill the child when this process dies.
func detach(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }
