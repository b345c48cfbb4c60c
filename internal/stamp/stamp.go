// Package stamp identifies the source from which a binary was built.
package stamp

// Release is the version of this source. Binaries, packages and guides all take it from here.
// Raise it in the first commit after a release. deploy/release.sh reads this line.
const Release = "0.9.0"

// Revision is the commit. deploy/release.sh sets it at link time, and it is otherwise empty.
var Revision string
