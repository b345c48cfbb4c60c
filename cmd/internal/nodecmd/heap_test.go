package nodecmd_test

import (
	"runtime"
	"runtime/metrics"
	"testing"

	"github.com/edgereel/edgereel/cmd/internal/nodecmd"
	"github.com/edgereel/edgereel/testkit/tier"
)

func goal() uint64 {
	runtime.GC()
	sample := []metrics.Sample{{Name: "/gc/heap/goal:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// TestRoom: the collector waits for longer while there is room, and only then.
func TestRoom(t *testing.T) {
	tier.CI(t)
	before := goal()
	release := nodecmd.Room()
	with := goal()
	release()
	after := goal()
	if with < before+nodecmd.RoomBytes || after > before+nodecmd.RoomBytes/2 {
		t.Errorf("the next collection comes at %d bytes, with room at %d, then at %d", before, with, after)
	}
}
