package nodecmd

import (
	"os"
	"runtime/debug"
	"strings"

	"golang.org/x/sys/unix"
)

// hugePageBytes covers the memory that short-lived objects cycle through, and a small ledger.
const hugePageBytes = 3 * RoomBytes

// useHugePages asks for transparent huge pages for the next hugePageBytes of the heap. Each
// request allocates memory that was last used a whole collection cycle ago, so with small pages
// it misses the TLB many times, which is especially slow in a virtual machine. Many distributions
// provide huge pages only on request, and the Go runtime makes none.
//
// The advice stays with the addresses after the slice is freed, and the runtime reuses them.
// They take physical memory only once they are written.
func useHugePages() {
	if strings.Contains(os.Getenv("GODEBUG"), "disablethp=1") {
		return
	}
	_ = unix.Madvise(make([]byte, hugePageBytes), unix.MADV_HUGEPAGE) // small pages work too
	debug.FreeOSMemory()
}
