package nodecmd_test

import (
	"math"
	"runtime/debug"
	"testing"
	"testing/fstest"

	"github.com/edgereel/edgereel/cmd/internal/nodecmd"
)

func TestLimit(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(math.MaxInt64))
	for name, tc := range map[string]struct {
		cgroup, file, limit string
		want                int64
	}{
		"a host":             {"0::/", "memory.max", "max", 9216e6},
		"a pod":              {"0::/", "memory.max", "1000000000", 9e8},
		"a limited slice":    {"0::/system.slice/edgereel.service", "system.slice/memory.max", "1000000000", 9e8},
		"cgroup v1":          {"5:cpu:/\n4:memory:/kubepods/a", "memory/memory.limit_in_bytes", "1000000000", 9e8},
		"v1 without a limit": {"4:memory:/", "memory/memory.limit_in_bytes", "9223372036854771712", 9216e6},
	} {
		got, restore := nodecmd.Limit(fstest.MapFS{
			"proc/meminfo":             {Data: []byte("MemTotal:       10000000 kB\nMemFree:         5 kB\n")},
			"proc/self/cgroup":         {Data: []byte(tc.cgroup + "\n")},
			"sys/fs/cgroup/" + tc.file: {Data: []byte(tc.limit + "\n")},
		})
		if set := debug.SetMemoryLimit(-1); got != tc.want || set != got+nodecmd.RoomBytes {
			t.Errorf("%s: %d bytes with a runtime limit of %d, want %d", name, got, set, tc.want)
		}
		restore()
	}
	if got, _ := nodecmd.Limit(fstest.MapFS{}); got != 0 || debug.SetMemoryLimit(-1) != math.MaxInt64 {
		t.Errorf("without /proc, the limit is %d", got)
	}
	debug.SetMemoryLimit(5e9)
	if got, _ := nodecmd.Limit(fstest.MapFS{}); got != 5e9 {
		t.Errorf("with GOMEMLIMIT, the limit is %d", got)
	}
}
