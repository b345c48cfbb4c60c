package hostcheck

import (
	"os"

	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
)

// archive checks the archive directory, if one is configured. A node can run without
// it, so a missing directory is only a warning.
func archive(dir string) []finding.Finding {
	const check = "archive"
	if dir == "" {
		return nil
	}
	if _, err := os.ReadDir(dir); err != nil {
		return []finding.Finding{finding.Warn(check, err.Error(),
			"mount the archive or correct `storage.archive.folder` in node.yaml; without it, a new voter downloads the whole history")}
	}
	return []finding.Finding{finding.Good(check, dir+" is readable")}
}
