//go:build !linux

package child

import (
	"os/exec"
	"syscall"
)

func signalAtDeath(*exec.Cmd, syscall.Signal) {}
