package cli

import (
	"os"
	"strings"
	"testing"
)

func TestWarnOfOtherOwner(t *testing.T) {
	var out strings.Builder
	dir := t.TempDir()
	if warnOfOtherOwner(&out, dir); out.Len() > 0 {
		t.Errorf("for the user's own directory: %s", &out)
	}
	if err := os.Chown(dir, 4321, 4321); err != nil {
		t.Skipf("the rest needs root: %v", err)
	}
	if warnOfOtherOwner(&out, dir); !strings.Contains(out.String(), `chown -R 4321 "`+dir) {
		t.Errorf("for another user's directory: %q", &out)
	}
}
