// Package stamp identifies the source from which a binary was built.
package stamp

import "runtime/debug"

// Release is the version of this source. Binaries, packages and guides all take it from here.
// Raise it in the first commit after a release. deploy/release.sh reads this line.
const Release = "0.10.0"

// Revision is the commit. deploy/release.sh sets it at link time, and it is otherwise empty.
var Revision string

// WithCommit appends the commit to a version, if the linker or the go command has recorded it.
func WithCommit(version string) string {
	if Revision != "" {
		return version + " " + Revision
	}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "vcs.revision" && len(s.Value) >= 12 {
				return version + " " + s.Value[:12]
			}
		}
	}
	return version
}
