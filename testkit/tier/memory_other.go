//go:build !linux

package tier

func memoryRoot() (dir string, found bool) { return "", false }
