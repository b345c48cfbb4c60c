package cli

import (
	"cmp"
	"fmt"
	"runtime/debug"

	"github.com/edgereel/edgereel/internal/util/stamp"
	"github.com/edgereel/edgereel/node/config"
)

// versionCommand is `edgereel version`.
type versionCommand struct{}

// Run prints the version. A build with fault injection has the suffix "+faults".
func (*versionCommand) Run(std *streams) error {
	version, commit := stamp.Release, stamp.Revision
	if info, ok := debug.ReadBuildInfo(); ok && version == "" {
		if info.Main.Version != "(devel)" {
			version = info.Main.Version
		}
		for _, s := range info.Settings {
			if s.Key == "vcs.revision" && len(s.Value) >= 12 {
				commit = s.Value[:12]
			}
		}
	}
	if commit != "" {
		commit = " " + commit
	}
	_, err := fmt.Fprintln(std.out, "edgereel "+cmp.Or(version, "devel")+config.BuildMark+commit)
	return err
}
