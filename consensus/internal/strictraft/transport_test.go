package strictraft

import (
	"testing"

	"github.com/hashicorp/raft"
)

// The library goes on sending to a member that it removed. Where the member is added again at
// once, that older call may be answered last.
func TestAcknowledged_LateAnswer(t *testing.T) {
	transport := &Transport{acked: map[raft.ServerID]acknowledgement{}}
	for _, step := range []struct{ term, index, want uint64 }{{2, 18, 18}, {2, 17, 18}, {3, 5, 5}, {2, 19, 0}} {
		transport.acknowledge("b", acknowledgement{step.term, step.index})
		if got := transport.Acknowledged("b", step.term); got != step.want {
			t.Errorf("after %+v it has acknowledged %d", step, got)
		}
	}
}
