package admin_test

import (
	"testing"

	"github.com/edgereel/edgereel/cmd/internal/admin"
)

func TestGroupNames(t *testing.T) {
	for want, groups := range map[string][]uint32{
		"the registry":                   {0},
		"shard 7":                        {7},
		"shards 1 to 4 and the registry": {0, 1, 2, 3, 4},
		"shards 1, 2, 3, 5 to 9, 11":     {1, 2, 3, 5, 6, 7, 8, 9, 11},
	} {
		if got := admin.GroupNames(groups); got != want {
			t.Errorf("%v: %q, want %q", groups, got, want)
		}
	}
}
