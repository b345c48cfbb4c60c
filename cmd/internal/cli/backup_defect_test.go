package cli

import (
	"errors"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/node/backup/restore"
)

// `backup verify` does not replay the registry, so it cannot tell that a module is missing.
func TestExplainDefect_MissingModule(t *testing.T) {
	err := explainDefect(restore.ErrMissingModule, false)
	if text := err.Error(); !errors.Is(err, restore.ErrMissingModule) || strings.Contains(text, "backup verify") || !strings.Contains(text, "--allow-missing") {
		t.Error(err)
	}
}
