package nodecmd

import (
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// advised reports whether huge pages were requested for the end of a new allocation.
func advised(t *testing.T) bool {
	t.Helper()
	object := make([]byte, RoomBytes/2)
	address := reflect.ValueOf(&object[len(object)-1]).Pointer()
	mappings, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		t.Fatal(err)
	}
	inside := false
	for line := range strings.Lines(string(mappings)) {
		var start, end uintptr
		if _, err := fmt.Sscanf(line, "%x-%x", &start, &end); err == nil {
			inside = start <= address && address < end
		} else if inside && strings.HasPrefix(line, "VmFlags:") {
			return slices.Contains(strings.Fields(line), "hg")
		}
	}
	t.Fatalf("no mapping contains %#x", address)
	return false
}

func TestRoom_LaterAllocationsGetHugePages(t *testing.T) {
	if _, err := os.Stat("/sys/kernel/mm/transparent_hugepage"); err != nil || os.Getpagesize() != 4096 {
		t.Skip("this needs transparent huge pages and a page size of 4 KiB")
	}
	t.Setenv("GODEBUG", "")
	defer Room()()
	if !advised(t) {
		t.Error("a new object is outside the memory with huge pages")
	}
}
