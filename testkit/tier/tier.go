// Package tier assigns tests to the three tiers that CONTRIBUTING.md describes.
// A test that calls nothing here runs in every tier, starting with "go test ./...".
package tier

import (
	"os"
	"testing"
)

// CI skips the test unless EDGEREEL_CI=1, which .ci/run sets, or EDGEREEL_LONG=1.
func CI(tb testing.TB) {
	tb.Helper()
	if !isCI() {
		tb.Skip("runs in .ci/run; set EDGEREEL_CI=1 to run it here")
	}
}

// Long skips the test unless EDGEREEL_LONG=1, which .ci/long sets.
func Long(tb testing.TB) {
	tb.Helper()
	if !isLong() {
		tb.Skip("runs in .ci/long; set EDGEREEL_LONG=1 to run it here")
	}
}

// Small returns small in the first tier, and full in the later ones. It keeps a short form of
// a slow test in "go test ./...".
func Small[T any](small, full T) T {
	if isCI() {
		return full
	}
	return small
}

// Size returns long if EDGEREEL_LONG=1 and neither -short nor -race is set, and quick otherwise.
// Tests use it for their number of seeds or rounds.
func Size[T any](quick, long T) T {
	if isLong() && !testing.Short() && !race {
		return long
	}
	return quick
}

// Soak returns soak if EDGEREEL_LONG=all, and long otherwise. Tests use it for a size
// that would not fit in the time limit of .ci/long.
func Soak[T any](long, soak T) T {
	if os.Getenv("EDGEREEL_LONG") == "all" {
		return soak
	}
	return long
}

func isCI() bool { return os.Getenv("EDGEREEL_CI") == "1" || isLong() }

// isLong accepts any value, because EDGEREEL_LONG=all includes the long tier.
func isLong() bool { return os.Getenv("EDGEREEL_LONG") != "" }
