//go:build !unix

package clusterfile

import "os"

// terminal identifies the shell that runs this process.
func terminal() int { return os.Getppid() }
