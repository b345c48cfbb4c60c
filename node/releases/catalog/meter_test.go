package catalog

import (
	"context"
	"errors"
	"slices"
	"testing"
)

// TestWithout: who does not answer may run any build.
func TestWithout(t *testing.T) {
	says := map[string]uint8{"a": 4, "b": 5, "c": 6}
	ask := func(_ context.Context, node string) (uint8, error) {
		if says[node] == 0 {
			return 0, errors.New("no answer")
		}
		return says[node], nil
	}
	if old := nodesBelowVersion(t.Context(), 5, []string{"d", "c", "a", "b", "a"}, ask); !slices.Equal(old, []string{"a", "d"}) {
		t.Errorf("%v do not know it", old)
	}
	if old := nodesBelowVersion(t.Context(), 5, []string{"c", "b"}, ask); len(old) != 0 {
		t.Errorf("%v do not know it", old)
	}
}
