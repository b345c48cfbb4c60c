package links

import (
	"errors"
	"fmt"
	"strings"

	"github.com/edgereel/edgereel/transport"
)

// This file is the node's part in refusing a second process of a voter (PROTOCOL 22). It
// reports the processes that the mesh has refused or keeps waiting.

// Method asks whether a voter objects to a process. The request is "NODE PROCESS", and the
// response is empty unless the voter objects. Only nodes of v0.6.0 ask.
const Method = "process"

// Serve handles Method.
func Serve(mesh *transport.Mesh, body []byte) []byte {
	if node, process, _ := strings.Cut(string(body), " "); mesh.ObjectsTo(node, process) {
		return []byte{1}
	}
	return nil
}

// Advise adds the next step to the error with which this process was refused.
func Advise(err error) error {
	if errors.Is(err, transport.ErrSuperseded) {
		return fmt.Errorf("%w. Keep both data directories, and run only one of the two processes; the next start checks whether this directory is still current", err)
	}
	return fmt.Errorf("%w. The cluster is unchanged. If this host was started from a snapshot or a copy of a disk, shut it down; to move the node, stop its other process first", err)
}
