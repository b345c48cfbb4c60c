package provision

import (
	"testing"

	"github.com/edgereel/edgereel/node/config"
)

func TestJoining_VoterInheritsArchive(t *testing.T) {
	plan := fivePlan()
	member := plan.config(plan.Nodes[0])
	member.Storage.Archive = config.Archive{Folder: "/mnt/archive", AfterHours: 48}
	self := config.Peer{Node: "c2", Region: "c", Mesh: "c2.example:7443", Public: "c2.example:7443"}
	for votes, want := range map[bool]config.Archive{true: member.Storage.Archive, false: {}} {
		cfg, err := Joining(member, member.Peers, self, votes)
		if err != nil || cfg.Storage.Archive != want {
			t.Errorf("voter %t: archive %+v, error %v; want %+v", votes, cfg.Storage.Archive, err, want)
		}
	}
}
