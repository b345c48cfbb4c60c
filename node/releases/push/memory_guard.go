package push

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
)

const (
	memoryPoll = 20 * time.Millisecond
	// memoryReserveBytes is for what the checks allocate between two polls.
	memoryReserveBytes = 256 << 20
)

var errLowMemory = errors.New("the check was stopped, because the node's container is almost out of memory: raise its limit")

// guardMemory returns a context that ends with errLowMemory shortly before this process's cgroup is
// full. It watches only a cgroup whose processes are killed together, as Kubernetes sets it up with
// cgroup v2. Elsewhere the kernel kills the check alone. root is the root file system.
func guardMemory(ctx context.Context, root fs.FS) (_ context.Context, stop func()) {
	own, _ := fs.ReadFile(root, "proc/self/cgroup") // a host without it has no such cgroup
	group := cgroup{root, path.Join("sys/fs/cgroup", lineAfter(own, "0::"))}
	if numberAfter(group.read("memory.oom.group"), "") != 1 {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for wait.For(ctx, memoryPoll) {
			if group.almostFull() {
				cancel(errLowMemory)
			}
		}
	}()
	return ctx, func() { cancel(nil); <-done }
}

type cgroup struct {
	root fs.FS
	dir  string
}

// almostFull does not count the caches, which the kernel frees before it kills.
func (g cgroup) almostFull() bool {
	limitBytes, usedBytes, stat := numberAfter(g.read("memory.max"), ""), numberAfter(g.read("memory.current"), ""), g.read("memory.stat")
	for _, cache := range []string{"inactive_file ", "active_file ", "slab_reclaimable "} {
		usedBytes -= numberAfter(stat, cache)
	}
	return limitBytes > 0 && limitBytes-usedBytes < min(memoryReserveBytes, limitBytes/8)
}

func (g cgroup) read(file string) []byte {
	text, _ := fs.ReadFile(g.root, path.Join(g.dir, file)) // a missing file sets no limit
	return text
}

// numberAfter returns 0 for a missing value, and for the limit "max".
func numberAfter(text []byte, prefix string) int64 {
	n, _ := strconv.ParseInt(lineAfter(text, prefix), 10, 64)
	return n
}

// lineAfter returns the rest of the first line that has a prefix.
func lineAfter(text []byte, prefix string) string {
	for line := range strings.Lines(string(text)) {
		if rest, found := strings.CutPrefix(line, prefix); found {
			return strings.TrimSpace(rest)
		}
	}
	return ""
}
