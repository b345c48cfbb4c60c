// Package stamp holds what deploy/release.sh has the linker write into the program.
package stamp

// Release is the number of the release, Revision its commit. Both are empty in other builds.
var Release, Revision string
