package cli

import (
	"io"
	"path/filepath"
	"strings"
	"testing"
)

// A life that is allowed gets as far as the cluster's file, which is missing.
func TestClusterInvite_AtMost15Minutes(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "cluster.json")
	for life, allowed := range map[string]bool{"1s": true, "15m": true, "15m1s": false, "24h": false, "999ms": false, "0s": false, "-1m": false} {
		var stderr strings.Builder
		code := Main(t.Context(), []string{
			"cluster", "invite", "d", "--role", "edge", "--region", "eu", "--address", "127.0.0.1:7443", "--person", "ann", "--cluster", missing, "--for=" + life,
		}, nil, io.Discard, &stderr)
		wantCode, want := ExitUsage, "is not between 1s and 15m"
		if allowed {
			wantCode, want = ExitFailed, "read cluster file"
		}
		if code != wantCode || !strings.Contains(stderr.String(), want) {
			t.Errorf("--for %s: exit code %d, %s", life, code, &stderr)
		}
	}
}
