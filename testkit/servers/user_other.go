//go:build !unix

package servers

import (
	"syscall"
	"testing"
)

func unprivileged(t testing.TB, _ string) *syscall.SysProcAttr {
	t.Helper()
	t.Skip("this test stops PostgreSQL with a Unix signal")
	return nil
}
