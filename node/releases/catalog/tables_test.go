package catalog

import (
	"context"
	"errors"
	"testing"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/shards/placement"
)

// limitedVoters store tables of 1,000 bytes, and one of them may be down.
type limitedVoters struct {
	Roster
	Peers
	down string
}

func (limitedVoters) RegistryVoters() []string  { return []string{"a", "b", "c"} }
func (limitedVoters) Shards() []placement.Shard { return nil }

func (v limitedVoters) TableLimit(_ context.Context, node string) (int64, error) {
	if node == v.down {
		return 0, errors.New("no response")
	}
	return 1000, nil
}

func TestAwaitTables_AsksTheVotersThatAreUp(t *testing.T) {
	voters := limitedVoters{down: "c"}
	d := Distribution{Config: &config.Config{Node: "a"}, Roster: voters, Peers: voters}
	for sizeBytes, want := range map[int64]string{1000: "", 1001: "blob_too_large"} {
		if err := d.AwaitTables(t.Context(), sizeBytes); api.DetailOf(err).GetCode() != want {
			t.Errorf("%d bytes: got %v, want %q", sizeBytes, err, want)
		}
	}
}
