//go:build !unix

package benchsuite

import "os/exec"

func ownProcessGroup(*exec.Cmd) {}
