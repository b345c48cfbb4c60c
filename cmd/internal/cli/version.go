package cli

import (
	"fmt"
	"runtime/debug"

	"github.com/edgereel/edgereel/internal/stamp"
	"github.com/edgereel/edgereel/node"
)

// versionCommand is `edgereel version`.
type versionCommand struct{}

// Run prints the version. A build with fault injection has the suffix "+faults".
func (*versionCommand) Run(std *streams) error {
	commit := stamp.Revision
	if info, ok := debug.ReadBuildInfo(); ok && commit == "" {
		for _, s := range info.Settings {
			if s.Key == "vcs.revision" && len(s.Value) >= 12 {
				commit = s.Value[:12]
			}
		}
	}
	if commit != "" {
		commit = " " + commit
	}
	_, err := fmt.Fprintln(std.out, "edgereel "+node.Version+commit)
	return err
}
