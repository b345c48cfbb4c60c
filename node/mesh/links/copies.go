package links

import (
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/transport"
)

// This file is the node's part in refusing a second process of a voter (PROTOCOL 22). It
// reports the processes that the mesh has refused or keeps waiting.

// Advise adds the next step to the error with which this process was refused.
func Advise(err error) error {
	if errors.Is(err, transport.ErrSuperseded) {
		return fmt.Errorf("%w. Keep both data directories, and run only one of the two processes; the next start checks whether this directory is still current", err)
	}
	return fmt.Errorf("%w. The cluster is unchanged. If this host was started from a snapshot or a copy of a disk, shut it down; to move the node, stop its other process first", err)
}
