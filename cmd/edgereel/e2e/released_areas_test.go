//go:build unix

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The clocks of the cluster with areas stepped forward, and then back. It stopped while shard time
// was still ahead of them.
const (
	areasStepForward = 30 * time.Minute
	areasStepBack    = 20 * time.Minute
)

// areaVoters are named after their regions, whose first part is their area.
var areaVoters = []string{"eu-west", "us-east", "eu-central", "us-central", "eu-north", "us-north"}

// areasState is the kept.json of the cluster with areas.
type areasState struct {
	Recipient string `json:"recipient"`
	// StoppedMS is the time of the clocks at the stop.
	StoppedMS int64 `json:"stopped_ms"`
	// Reads hold at any time. Waiting has a limit's increase that was requested before the steps.
	Reads   []keptRead     `json:"reads"`
	Waiting []keptRead     `json:"waiting"`
	Events  map[string]any `json:"events"`
}

// holdJackpots changes the recorded brand with jackpots as a restore does.
func (s areasState) holdJackpots() {
	for _, read := range s.Reads {
		response, _ := read.Response.(map[string]any)
		answer, _ := response["answer"].(map[string]any)
		if brand, ok := answer["brand"].(map[string]any); ok && strings.Contains(read.Body, `"luna"`) {
			brand["jackpotsHeld"] = true
		}
	}
}

// TestReleased_Areas continues a release's cluster with two areas, first from its data directories at
// the time at which it stopped, and then from its backup at today's time.
func TestReleased_Areas(t *testing.T) {
	tier.CI(t)
	released.InTurn(t, startedReleases(released.V070), func(t *testing.T, r released.Release) {
		t.Run("restarted", func(t *testing.T) {
			h := planAreas(t, program(t), "areas")
			state := unpackAreas(t, r, h.dir)
			ago := time.Since(time.UnixMilli(state.StoppedMS))
			h.prepareStored(h.readPlan(), state.Recipient, time.Now().Add(-ago))
			h.startInProcess(areaVoters, func(o *node.Options) { o.Now = func() time.Time { return time.Now().Add(-ago) } })
			h.expectReads(state.Waiting)
			h.expectSlewing(ago)
			h.expectAreas(state)
			winJackpots(h, newScript(h.cluster))
			h.expectJackpots(r)
		})
		t.Run("restored", func(t *testing.T) {
			h, dir := planAreas(t, program(t), "restored"), t.TempDir()
			state := unpackAreas(t, r, dir)
			state.holdJackpots()
			h.restoreFrom(dir)
			h.startInProcess(areaVoters, func(*node.Options) {})
			h.expectAreas(state)
			h.ok(h.run("operator", "set", "demo", "--jurisdiction", "TEST", "--reason", "test players"))
			h.ok(h.run("play", "--game", "harbor-lines", "--rounds", "6", "--players", "6", "--history", "history.jsonl"))
			h.expectJackpots(r, "--history", "history.jsonl")
		})
	})
}

func unpackAreas(t *testing.T, r released.Release, dir string) areasState {
	t.Helper()
	unpack(t, storedBy(r).part("areas"), dir)
	return released.Read[areasState](t, filepath.Join(dir, "kept.json"))
}

// planAreas writes plan.yaml for areaVoters, with a shard in each region.
func planAreas(t *testing.T, bin, id string) *hosts {
	t.Helper()
	h := newHosts(t, bin, id, len(areaVoters))
	plan := "cluster: " + id + "\nshards: 6\noperators: [{id: demo, jurisdiction: demo, area: eu}]\nnodes:\n"
	for _, name := range areaVoters {
		plan += fmt.Sprintf("  - {node: %[1]s, region: %[1]s, area: %[2]s, address: %[3]q}\n", name, regionOf(name), h.address(name))
	}
	write(t, filepath.Join(h.home, "plan.yaml"), []byte(plan))
	return h
}

// expectAreas checks the stored responses and events, and that no shard has left its area.
func (h *hosts) expectAreas(state areasState) {
	h.t.Helper()
	h.expectReads(state.Reads)
	h.expectEvents(state.Events)
	var placed struct {
		Shards []struct{ Voters []string }
	}
	h.ask(&placed, "cluster", "status")
	for i, shard := range placed.Shards {
		if slices.ContainsFunc(shard.Voters, func(name string) bool { return regionOf(name) != regionOf(shard.Voters[0]) }) {
			h.t.Errorf("shard %d has the voters %q", i+1, shard.Voters)
		}
	}
	if want := len(areaVoters) + 1; len(placed.Shards) != want {
		h.t.Errorf("the cluster has %d shards, want %d", len(placed.Shards), want)
	}
}

// expectSlewing checks that shard time is ahead of clocks that are behind by ago, and still advances.
func (h *hosts) expectSlewing(ago time.Duration) {
	h.t.Helper()
	wallet := h.openPurse("anna").wallet
	shardTime := func() time.Time {
		paid, err := h.depositCent(wallet, h.key())
		h.must(err)
		return time.UnixMilli(paid.GetPosition().GetShardTimeMs())
	}
	first := shardTime()
	if ahead := first.Sub(time.Now().Add(-ago)); ahead < areasStepBack-time.Minute || ahead > areasStepBack {
		h.t.Errorf("shard time is %s ahead, want a little less than %s", ahead, areasStepBack)
	}
	poll.Until(h.t, "shard time stalls", time.Minute, func() bool { return shardTime().After(first) })
}

// TestWriteFolder_Areas has the latest release write the cluster with areas; see testdata/folders/README.md.
func TestWriteFolder_Areas(t *testing.T) {
	stored, ago := newStoredData(t), 48*time.Hour // the slewing is then over before any test restores the backup
	h := planAreas(t, programWithClock(t, ""), "areas")
	for _, dir := range []string{"keys", "dev-backup"} {
		h.must(os.MkdirAll(filepath.Join(h.dir, dir), 0o700))
	}
	recipient, err := backup.NewIdentity(devBackupKey(h.dir))
	h.must(err)
	h.prepareStored(h.readPlan(), recipient, time.Now().Add(-ago))
	h.setClocksBehind(ago)
	h.startPlanned(areaVoters)
	h.awaitCheckpoints() // the newest ledger version is then active

	// The rebalance stores the areas in the registry. Lucy's wallet is outside her brand's area.
	h.ok(h.run("cluster", "rebalance", "--add-shards", "us-east=1", "--pause", "0s", "--yes"))
	s := newScript(h.cluster)
	s.names["limited"] = h.openPurse("anna").wallet
	for _, q := range []question{
		{call: "BrandService/SetBrand", body: strings.Replace(withLowCap(jackpotBrand), `"create":true`, `"create":true,"area":"us"`, 1)},
		{call: "BrandService/SetBrand", body: withLowCap(namedTiers)},
		lucyCalls[0],
		{call: "OperatorService/Deposit", as: "luna", body: `{"wallet":"$lucky","transaction_id":"in-1","amount_minor":900000,"currency":"EUR"}`},
		{call: "OperatorService/OpenWallet", as: "luna", body: `{"player":"luke","currency":"EUR"}`, keep: map[string]string{"blocked": "answer.wallet.wallet"}},
		{call: "OperatorService/BlockPlayer", as: "luna", body: `{"player":"luke","key":"exclusion","self_exclusion":true,"person":"ann","reason":"request"}`},
		{call: "ProtectionService/SetLimits", body: `{"wallet":"$limited","key":"low","currency":"EUR","daily_loss_minor":500,"reason":"request"}`},
		{call: "ProtectionService/SetLimits", body: `{"wallet":"$limited","key":"high","currency":"EUR","daily_loss_minor":5000,"reason":"request"}`},
	} {
		if response, _ := s.askSignedIn(q).(map[string]any); fmt.Sprint(response["status"]) != "200" {
			t.Fatalf("%s: %v", q, response)
		}
	}
	requestedAt := time.Now().Add(-ago)
	for _, step := range []time.Duration{areasStepForward, -areasStepBack} {
		ago -= step
		h.setClocksBehind(ago)
		h.ok(h.run("cluster", "confirm-clocks", "--reason", "corrected")) // the shards would otherwise notice within a minute
	}
	h.expectSlewing(ago)
	winJackpots(h, s)
	h.expectJackpots(released.Latest())
	limited, err := h.client.Operator(h.file.OperatorToken).GetWallet(t.Context(), s.names["limited"], false)
	h.must(err)
	risesAt := time.UnixMilli(limited.GetWallet().GetLimits()[0].GetPendingAtMs())
	if wait := risesAt.Sub(requestedAt); (wait - 24*time.Hour - areasStepForward).Abs() > time.Minute {
		t.Fatalf("the limit rises %s after its request, so the shard has not noted the step forward", wait)
	}

	state := areasState{Recipient: recipient, Events: h.events()}
	state.Waiting = s.record([]question{{call: "OperatorService/GetWallet", body: `{"wallet":"$limited"}`}})
	state.Reads = s.record([]question{
		{call: "BrandService/GetBrand", body: `{"operator":"demo"}`},
		{call: "BrandService/GetBrand", body: `{"operator":"luna"}`},
		{call: "OperatorService/GetWallet", as: "luna", body: `{"wallet":"$blocked"}`},
		{call: "OperatorService/GetWallet", as: "luna", body: `{"wallet":"$lucky"}`},
		{call: "OperatorService/GetStatement", as: "luna", body: `{"wallet":"$lucky"}`},
	})
	h.ok(h.run("backup", "now"))
	for _, name := range areaVoters {
		h.end(name)
	}
	state.StoppedMS = time.Now().Add(-ago).UnixMilli()
	out, err := json.Marshal(state)
	h.must(err)
	write(t, filepath.Join(h.dir, "kept.json"), out)
	pack(t, stored.part("areas"), h.dir, "cluster.json", "node.yaml", "node.log", "compiled")
}
