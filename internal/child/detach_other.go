//go:build !unix

package child

import "os/exec"

// Detach does nothing on systems without process groups.
func Detach(*exec.Cmd) {}
