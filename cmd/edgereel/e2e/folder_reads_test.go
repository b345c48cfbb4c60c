//go:build unix

package e2e

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// storedData is the directory with the backup, archives and sinks that a release wrote. The
// tarball of the same name holds the cluster's data directory.
type storedData string

func (d storedData) folder() string          { return string(d) + ".tar.zst" }
func (d storedData) part(name string) string { return filepath.Join(string(d), name+".tar.zst") }

// storedBy returns the data that a release wrote.
func storedBy(r released.Release) storedData {
	return storedData(fmt.Sprint("testdata/folders/ledger-", r.LedgerVersion))
}

// startedReleases returns the releases on whose stored data a test starts clusters. In the long tier,
// those are the oldest that has such data and every later one. Otherwise they are the oldest, the special
// ones and the latest, and TestReleased_WithoutACluster opens the data of the others.
func startedReleases(oldest released.Release, special ...released.Release) []released.Release {
	sample := slices.Concat([]released.Release{oldest}, special, []released.Release{released.Latest()})
	return tier.Size(slices.Compact(sample), released.From(oldest))
}

// keptRead is a call that changes nothing, with the response that a release gave.
type keptRead struct {
	Call     string `json:"call"`
	As       string `json:"as,omitempty"`
	Body     string `json:"body"`
	Response any    `json:"response"`
}

// unstable lists, by procedure, the fields that can change although the data does not.
var unstable = map[string][]string{
	// Sessions, grants and the periods of limits expire.
	"OperatorService/GetWallet":       {"sessions", "walletSeq", "nextCommitment", "freeRounds", "realityCheck", "used", "resetsAtMs"},
	"OperatorService/GetStatement":    {"nextCursor"},
	"PromotionService/ListFreeRounds": {"state", "roundsLeft"},
	// What holds pruning back depends on the age of the history.
	"HistoryService/GetRetention": {"heldBack", "deleting"},
	// A node that has just started has not heard from the registry's leader.
	"BrandService/ListJackpots": {"stale"},
	// The template has this build's English texts, and a review its sentences. Shards count later rounds.
	"BrandService/GetBrand":    {"languageJson"},
	"StudioService/GetRelease": {"registrySeq", "review", "shards", "silentShards"},
	// Equal wins are listed in any order.
	"ReportService/ListLargeWins": {"round", "session", "wallet", "shard", "moduleDigest", "balanceMinor", "openedAtMs", "closedAtMs"},
}

// lasting removes from a response the unstable fields and those that depend on the responding node.
func lasting(call string, response any) any {
	switch response := response.(type) {
	case []any:
		for _, element := range response {
			lasting(call, element)
		}
	case map[string]any:
		if response["state"] == "cancelled" { // such a grant never changes again
			break
		}
		if call == "OperatorService/GetStatement" && response["kind"] == "pay_jackpot" && response["jackpot"] == nil {
			response["kind"] = "play" // v0.5.0 showed a declined claim as a jackpot
		}
		maps.DeleteFunc(response, func(field string, value any) bool {
			lasting(call, value)
			return field == "position" || field == "coverage" || field == "details" || slices.Contains(unstable[call], field)
		})
	}
	return response
}

// signIn issues a token for a brand, or for the player lucy, if the script has none.
func (s *script) signIn(who string) {
	s.c.t.Helper()
	switch {
	case who == "" || s.names[who] != "":
	case who == "lucy":
		for _, q := range lucyCalls {
			s.askSignedIn(q)
		}
	default:
		s.askAndKeep(question{run: "cluster issue-token " + who + " --role operator --json", keep: map[string]string{who: "prints.token"}})
	}
}

func (s *script) askSignedIn(q question) any {
	s.c.t.Helper()
	s.signIn(q.as)
	return s.askAndKeep(q)
}

func (s *script) record(questions []question) (reads []keptRead) {
	for _, q := range questions {
		reads = append(reads, keptRead{Call: q.call, As: q.as, Body: s.fill(q.body), Response: s.askSignedIn(q)})
	}
	return reads
}

// forgetCapRule removes from the recorded responses what the switch of the cap rule changes. A
// cluster of v0.5.0 switches by itself, because that lowers no RTP of its pool.
func (k *kept) forgetCapRule() {
	for _, read := range slices.Concat(k.Reads, k.ClusterReads) {
		response, _ := read.Response.(map[string]any)
		answer, _ := response["answer"].(map[string]any)
		if brand, _ := answer["brand"].(map[string]any); brand["operator"] == "luna" {
			delete(brand, "revision")
			delete(brand, "changedAtMs")
		}
		pools, _ := answer["jackpots"].([]any)
		for _, listed := range pools {
			pool, _ := listed.(map[string]any)
			delete(pool, "maxCostMinor")
		}
	}
}

// expectReads repeats the calls. Each response must have the recorded values, and may have more.
func (c *cluster) expectReads(reads []keptRead) {
	c.t.Helper()
	if len(reads) == 0 {
		c.t.Fatal("no call is recorded")
	}
	s := newScript(c)
	for _, read := range reads {
		q := question{call: read.Call, as: read.As, body: read.Body}
		expectNoDifferences(c.t, q.String(), released.Differences(lasting(read.Call, read.Response), s.askSignedIn(q)))
	}
}

// events returns the lines of the change feed by event id.
func (c *cluster) events() map[string]any {
	c.t.Helper()
	h, events := &hosts{cluster: c}, map[string]any{}
	for line := range strings.Lines(h.ok(c.run("ledger", "follow", "--until-head", "--with-output"))) {
		events[printedEvents(c.t, line)[0].ID] = released.Decode(c.t, []byte(line))
	}
	return events
}

// expectEvents checks that the feed still has every recorded event, with the same JSON values.
func (c *cluster) expectEvents(recorded map[string]any) {
	c.t.Helper()
	if len(recorded) == 0 {
		c.t.Fatal("no event is recorded")
	}
	expectNoDifferences(c.t, "the change feed", released.Differences(recorded, c.events()))
}

func expectNoDifferences(t *testing.T, subject string, found []string) {
	t.Helper()
	if len(found) > 0 {
		t.Errorf("%s differs from the release's in %d places, such as:\n%s", subject, len(found), strings.Join(found[:min(len(found), 5)], "\n"))
	}
}

func TestLasting_Grants(t *testing.T) {
	const active, expired, cancelled = `{"state":"active","roundsLeft":4}`, `{"state":"expired","roundsLeft":0}`, `{"state":"cancelled","roundsLeft":0}`
	for change, allowed := range map[[2]string]bool{{active, expired}: true, {cancelled, cancelled}: true, {cancelled, active}: false} {
		pattern := lasting("PromotionService/ListFreeRounds", released.Decode(t, []byte(change[0])))
		if found := released.Differences(pattern, released.Decode(t, []byte(change[1]))); (len(found) == 0) != allowed {
			t.Errorf("a change from %s to %s gives the differences %q", change[0], change[1], found)
		}
	}
}
