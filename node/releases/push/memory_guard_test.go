package push

import (
	"context"
	"errors"
	"path"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

func TestGuardMemory(t *testing.T) {
	for name, c := range map[string]struct {
		group, killsAll, limit, stat string
		stops                        bool
	}{
		"a full container":         {"/", "1", "8000000000", "active_file 1000", true},
		"no cgroup namespace":      {"/kubepods/a", "1", "8000000000", "", true},
		"enough memory":            {"/", "1", "9000000000", "", false},
		"full of cached files":     {"/", "1", "8000000000", "inactive_file 100000000\nactive_file 100000000", false},
		"no limit":                 {"/", "1", "max", "", false},
		"only the check is killed": {"/", "0", "8000000000", "", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			root := fstest.MapFS{"proc/self/cgroup": {Data: []byte("0::" + c.group + "\n")}}
			for file, text := range map[string]string{"oom.group": c.killsAll, "max": c.limit, "current": "7900000000", "stat": c.stat} {
				root[path.Join("sys/fs/cgroup", c.group, "memory."+file)] = &fstest.MapFile{Data: []byte(text + "\n")}
			}
			ctx, stop := guardMemory(t.Context(), root)
			defer stop()
			if wait.For(ctx, time.Second); errors.Is(context.Cause(ctx), errLowMemory) != c.stops {
				t.Errorf("%s: %v", name, context.Cause(ctx))
			}
		})
	}
}
