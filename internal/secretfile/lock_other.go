//go:build !unix

package secretfile

// lockFolder does nothing where folders have no locks.
func lockFolder(string) (unlock func()) { return func() {} }
