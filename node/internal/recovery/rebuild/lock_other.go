//go:build !unix

package rebuild

// Lock does nothing on systems without flock. On Windows an open store is still
// protected, because its files cannot be renamed.
func Lock(string, bool) (unlock func(), err error) { return func() {}, nil }
