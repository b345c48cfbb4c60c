//go:build unix

package child

import (
	"os/exec"
	"syscall"
)

// Detach shields cmd from the terminal's Ctrl-C, for a parent that stops its children itself.
func Detach(cmd *exec.Cmd) { attributes(cmd).Setpgid = true }

// attributes gives cmd its own copy of its attributes, which other commands may share.
func attributes(cmd *exec.Cmd) *syscall.SysProcAttr {
	var own syscall.SysProcAttr
	if cmd.SysProcAttr != nil {
		own = *cmd.SysProcAttr
	}
	cmd.SysProcAttr = &own
	return &own
}
