package catalog

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/shards/placement"
)

// threeAreas are the voters of the areas a, b and c. The first one of each votes in the registry.
type threeAreas struct {
	Roster
	Peers
	// Silent nodes never respond, and gossip calls them dead from deadAt on. Nodes in lacking
	// get the module at fetchedAt, and those in lackingPage the front end.
	silent, lacking, lackingPage string
	deadAt, fetchedAt            time.Time
}

func (threeAreas) RegistryVoters() []string { return []string{"a1", "b1", "c1"} }

func (v threeAreas) AlivePeers() []string {
	return slices.DeleteFunc(strings.Fields("a1 a2 a3 b1 b2 b3 c1 c2 c3"), func(node string) bool {
		return strings.Contains(v.silent, node) && !time.Now().Before(v.deadAt)
	})
}

func (v threeAreas) Has(ctx context.Context, node string, _ leader.Lack) (bool, error) {
	if strings.Contains(v.silent, node) {
		<-ctx.Done()
		return false, ctx.Err()
	}
	return !strings.Contains(v.lacking, node) || time.Now().After(v.fetchedAt), nil
}

func (v threeAreas) HasBlobs(_ context.Context, node string, _ [][]byte) (bool, error) {
	return !strings.Contains(v.lackingPage, node) || time.Now().After(v.fetchedAt), nil
}

func TestAwaitFiles_WaitsForConnectedAreas(t *testing.T) {
	p := &placement.Placement{Areas: placement.Areas{}}
	for i, area := range []string{"a", "b", "c"} {
		p.Areas[area] = area
		p.Shards = append(p.Shards, placement.Shard{ID: uint32(i + 1), Home: area, Voters: []string{area + "1", area + "2", area + "3"}})
	}
	const soon, never = 2100 * time.Millisecond, time.Hour
	for name, c := range map[string]struct {
		silent, lacking, lackingPage string
		deadAfter, fetchedAfter      time.Duration
		refusal                      string
		waits                        bool
	}{
		"every area has the files":      {},
		"one voter of each lacks them":  {lacking: "a2 b2 c1", fetchedAfter: never},
		"an area is fetching them":      {lacking: "c1 c2 c3", fetchedAfter: soon, waits: true},
		"an area never gets them":       {lacking: "c1 c2", fetchedAfter: never, refusal: "1 of 3 live voters of area c", waits: true},
		"an area fetches the front end": {lackingPage: "c1 c2 c3", fetchedAfter: soon, waits: true},
		"an area lacks the front end":   {lackingPage: "c1 c2", fetchedAfter: never, refusal: "1 of 3 live voters of area c have the files", waits: true},
		"an area is cut off":            {silent: "c1 c2 c3"},
		"an area has just been cut off": {silent: "c1 c2 c3", deadAfter: soon, waits: true},
		"an area has lost its quorum":   {silent: "c1 c2", lacking: "c3", fetchedAfter: never},
		"a voter is down":               {silent: "c1", lacking: "c2", fetchedAfter: never},
		"the registry lacks them":       {lacking: "a1 b1", fetchedAfter: never, refusal: "1 of 3 nodes", waits: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			voters := threeAreas{silent: c.silent, lacking: c.lacking, lackingPage: c.lackingPage, deadAt: began.Add(c.deadAfter), fetchedAt: began.Add(c.fetchedAfter)}
			d := Distribution{Config: &config.Config{Node: "edge"}, Roster: voters, Peers: voters, Now: time.Now, Placement: func() *placement.Placement { return p }}
			err := d.awaitFiles(t.Context(), &registry.Release{Game: "game", Version: "1.0.0", FrontEnd: registry.Digest{1}})
			if (err == nil) != (c.refusal == "") || !strings.Contains(fmt.Sprint(err), c.refusal) || c.waits != time.Now().After(began) {
				t.Errorf("%s: %v after %s, want %q", name, err, time.Since(began), c.refusal)
			}
		})
	}
}
