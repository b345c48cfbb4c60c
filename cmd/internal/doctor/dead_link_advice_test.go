package doctor

import (
	"fmt"
	"strings"
	"testing"
)

// The leader eu cannot call ap, and has not handed over.
func TestDiagnose_DeadLinkNeedsAVoterThatReachesBothEnds(t *testing.T) {
	for want, unreachedByUS := range map[string][]string{"eu cannot call it, although other voters can": nil, "join it again": {"ap"}} {
		nodes := healthy(t)
		for _, shard := range nodes[0].Status.GetShards() {
			voters := shard.GetHealth().GetVoters()
			voters[0].Unreached, voters[1].Unreached, voters[2].Problem = []string{"ap"}, unreachedByUS, "it does not respond to the leader"
		}
		if got := fmt.Sprint(Diagnose(nodes, nil)); !strings.Contains(got, want) {
			t.Errorf("got %s, want %q", got, want)
		}
	}
}
