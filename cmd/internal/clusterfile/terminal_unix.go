//go:build unix

package clusterfile

import "golang.org/x/sys/unix"

// terminal identifies the terminal, or the job without one, that runs this process.
func terminal() int {
	session, _ := unix.Getsid(0) // it cannot fail for the calling process
	return session
}
