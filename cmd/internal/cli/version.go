package cli

import (
	"fmt"

	"github.com/edgereel/edgereel/internal/stamp"
	"github.com/edgereel/edgereel/node"
)

// versionCommand is `edgereel version`.
type versionCommand struct{}

// Run prints the version. A build with fault injection has the suffix "+faults".
func (*versionCommand) Run(std *streams) error {
	_, err := fmt.Fprintln(std.out, "edgereel "+stamp.WithCommit(node.Build()))
	return err
}
