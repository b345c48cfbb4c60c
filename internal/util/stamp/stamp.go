// Package stamp holds the version information that deploy/release.sh sets at link
// time.
package stamp

// Release is the version number and Revision is the commit. Both are empty except in
// release builds.
var Release, Revision string
