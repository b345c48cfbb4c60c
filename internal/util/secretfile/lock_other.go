//go:build !unix

package secretfile

// lockFolder does nothing on platforms without directory locks.
func lockFolder(string) (unlock func()) { return func() {} }
