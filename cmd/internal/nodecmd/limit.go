package nodecmd

import (
	"fmt"
	"io/fs"
	"math"
	"path"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
)

// Limit makes the garbage collector keep the process within nine tenths of its memory, and returns
// that amount, or 0 if it is unknown. GOMEMLIMIT takes precedence. root is the root file system.
func Limit(root fs.FS) (bytes int64, restore func()) {
	before := debug.SetMemoryLimit(-1)
	restore = func() { debug.SetMemoryLimit(before) }
	if before != math.MaxInt64 {
		return before, restore
	}
	if bytes = available(root) / 10 * 9; bytes > 0 {
		debug.SetMemoryLimit(bytes + RoomBytes) // Go counts the ballast, and the kernel does not
	}
	return bytes, restore
}

// available returns the lowest of a Linux host's memory and the limits of the process's cgroups.
func available(root fs.FS) int64 {
	read := func(name string) string {
		text, _ := fs.ReadFile(root, name) // a missing file sets no limit
		return strings.TrimSpace(string(text))
	}
	var kibibytes int64
	if _, err := fmt.Sscanf(read("proc/meminfo"), "MemTotal: %d kB", &kibibytes); err != nil {
		return 0
	}
	lowest := kibibytes << 10
	for line := range strings.SplitSeq(read("proc/self/cgroup"), "\n") {
		for _, name := range limitFiles(line) {
			if limit, err := strconv.ParseInt(read(name), 10, 64); err == nil {
				lowest = min(lowest, limit)
			}
		}
	}
	return lowest
}

// limitFiles returns the files with the memory limits of a cgroup and its parents, for a line of
// /proc/self/cgroup.
func limitFiles(line string) (names []string) {
	_, rest, _ := strings.Cut(line, ":")
	controllers, group, _ := strings.Cut(rest, ":")
	mount, file := "sys/fs/cgroup", "memory.max"
	if slices.Contains(strings.Split(controllers, ","), "memory") { // cgroup v1
		mount, file = "sys/fs/cgroup/memory", "memory.limit_in_bytes"
	} else if controllers != "" {
		return nil
	}
	for group = path.Join("/", group); group != "/"; group = path.Dir(group) {
		names = append(names, path.Join(mount, group, file))
	}
	return append(names, path.Join(mount, file))
}
