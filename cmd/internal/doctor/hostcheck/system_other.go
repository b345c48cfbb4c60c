//go:build !linux

package hostcheck

import (
	"runtime"

	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
)

// system returns a warning, because the system checks are implemented only for Linux.
func system(string) []finding.Finding {
	return []finding.Finding{finding.Warn("system", "limits, buffers and clock are not checked on "+runtime.GOOS, "run the nodes of a cluster on Linux")}
}
