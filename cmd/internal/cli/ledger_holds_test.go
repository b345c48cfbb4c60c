package cli

import (
	"path/filepath"
	"strings"
	"testing"
)

// An unset shell variable would otherwise hold the whole cluster, until two people release it.
func TestRetentionHold_RefusesAnEmptyScope(t *testing.T) {
	for _, flag := range []string{"--wallet", "--operator"} {
		var out strings.Builder
		args := []string{"ledger", "retention", "hold", "case-1", flag, "", "--reason", "test", "--cluster", filepath.Join(t.TempDir(), "none.json")}
		if code := Main(t.Context(), args, nil, &out, &out); code != ExitUsage || !strings.Contains(out.String(), "is empty") {
			t.Errorf("%s: exit code %d: %s", flag, code, &out)
		}
	}
}
