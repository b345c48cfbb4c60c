package child

import (
	"os/exec"
	"syscall"
)

func signalAtDeath(cmd *exec.Cmd, signal syscall.Signal) { attributes(cmd).Pdeathsig = signal }
