//go:build !unix

package rebuild

// Lock does nothing where flock does not exist. Windows does not rename an open store.
func Lock(string, bool) (unlock func(), err error) { return func() {}, nil }
