package studio

import (
	"strings"
	"testing"

	"github.com/edgereel/edgereel/node/config"
)

// A studio learns of the default limit when it imports a table, not when it pushes it.
func TestImportReport_TooLarge(t *testing.T) {
	for size, says := range map[int64]bool{config.DefaultBlobLimitBytes: false, config.DefaultBlobLimitBytes + 1: true} {
		var out strings.Builder
		r := &ImportReport{Bytes: size}
		if err := r.print(&out); err != nil || strings.Contains(out.String(), "at most 16 GiB") != says {
			t.Errorf("of %d bytes it says %q, %v", size, out.String(), err)
		}
	}
}
