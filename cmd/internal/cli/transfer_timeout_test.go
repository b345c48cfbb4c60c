package cli

import (
	"testing"
	"time"
)

func TestTransferTimeout_IsFixedOnlyIfGiven(t *testing.T) {
	for flag, want := range map[string]bool{"--json": false, "--timeout=30m": true} {
		parsed, err := newCommandLine().Parse([]string{"cluster", "join", "--config", "model.go", flag})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := withTransferTimeout(t.Context(), parsed, time.Minute)
		if _, fixed := ctx.Deadline(); fixed != want {
			t.Errorf("with %s, the command has a fixed deadline: %t", flag, fixed)
		}
		cancel()
	}
}
