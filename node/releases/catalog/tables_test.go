package catalog

import (
	"context"
	"errors"
	"testing"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/shards/placement"
)

// upgradedVoters are voters of this build, of which one may be down and one may hold the upgrade.
type upgradedVoters struct {
	Roster
	Peers
	down, holding string
}

func (upgradedVoters) RegistryVoters() []string  { return []string{"a", "b", "c"} }
func (upgradedVoters) Shards() []placement.Shard { return nil }

func (v upgradedVoters) TableLimits(_ context.Context, node string) (int, int64, error) {
	if node == v.down {
		return 0, 0, errors.New("no response")
	}
	return 2, 1 << 30, nil
}

func (v upgradedVoters) RegistryRules(ctx context.Context, node string) (uint32, error) {
	if _, _, err := v.TableLimits(ctx, node); err != nil || node == v.holding {
		return 0, err
	}
	return 4, nil
}

func TestAwaitTables_KeepsARollbackPossible(t *testing.T) {
	for name, c := range map[string]struct {
		voters    upgradedVoters
		activated bool
		want      string
	}{
		"this node holds the upgrade":      {upgradedVoters{holding: "a"}, false, "older_nodes"},
		"another node holds the upgrade":   {upgradedVoters{holding: "b"}, false, "older_nodes"},
		"a voter that is down may be old":  {upgradedVoters{down: "c"}, false, "older_nodes"},
		"about to activate":                {upgradedVoters{}, false, ""},
		"activated, with a later upgrade":  {upgradedVoters{holding: "b"}, true, ""},
		"activated, while a voter is down": {upgradedVoters{down: "c"}, true, ""},
	} {
		d := Distribution{Config: &config.Config{Node: "a"}, Roster: c.voters, Peers: c.voters, TablesActivated: func() bool { return c.activated }}
		if err := d.AwaitTables(t.Context(), 2, 1000); api.DetailOf(err).GetCode() != c.want {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}
