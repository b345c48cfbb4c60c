//go:build unix

package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The aged cluster has the files that take months to appear. Shard 1 has a pack and key files, and
// shard 2 is pruned. Its segments are small, because a pack of the usual size has 8 MiB of salts.
const (
	agedSegmentRecords = 16
	agedBy             = 200 * 24 * time.Hour
	agedExpiredIDs     = 2 * agedSegmentRecords
	agedYoungIDs       = journal.PackSegments * agedSegmentRecords
	// agedKeyFileKeys gives shard 1 enough key files for a merged index and a second one.
	agedKeyFileKeys = 48
)

// agedArchives gives two voters an archive each. The third keeps its pack in its data directory.
var agedArchives = map[string]config.Archive{
	"us-east":  {Folder: "../../archive-folder", AfterHours: 0.0003},
	"ap-south": {Target: config.Target{URL: "../../archive-target"}, AfterHours: 0.0003},
}

// agedFiles gives the number of files that match each pattern. No segment duplicates a pack.
var agedFiles = map[string]int{
	"nodes/*/data/journal/00000001/*.pack":                   1,
	"archive-folder/00000001/*/*.pack":                       1,
	"archive-target/00000001/*/*.pack.enc":                   1,
	"nodes/*/data/journal/*/00000000000000000001.seg":        0,
	"archive-*/*/*/00000000000000000001-*.seg*":              0,
	"archive-*/00000001/*/00000000000000001025-*.seg*":       2,
	"nodes/*/data/journal/00000001/00000000000000001025.seg": 1,
	"nodes/*/data/journal/00000002/pruned":                   3,
	"nodes/*/data/roots/*":                                   6,
}

// agedKeyFiles adds to agedFiles. Before v0.8.0, only expired ids left the memory.
func agedKeyFiles(r released.Release) map[string]int {
	if r.Before(released.V080) {
		return map[string]int{"nodes/*/data/expired/1/*.keys": 6}
	}
	return map[string]int{"nodes/*/data/expired/1/*.keys": 63, "nodes/*/data/expired/1/*.index": 6}
}

// agedState is the aged cluster's kept.json.
type agedState struct {
	Recipient    string `json:"recipient"`
	Wallet       string `json:"wallet"`
	BalanceMinor int64  `json:"balance_minor"`
	// StoppedMS is the time of the stop. It is 0 before v0.8.0.
	StoppedMS int64 `json:"stopped_ms"`
	// Reads has a statement from the pack, and the boundary of the pruned shard.
	Reads  []keptRead     `json:"reads"`
	Events map[string]any `json:"events"`
}

// forgetPrunedFounder removes the cluster's id from the cursors of shard 2. A restored cluster
// cannot know it, because the record that named it is pruned. It also removes the gap event, whose
// id is a hash of its cursor.
func (s agedState) forgetPrunedFounder() {
	for id, line := range s.Events {
		fields, _ := line.(map[string]any)
		if event, _ := fields["event"].(map[string]any); event["kind"] == "gap" {
			delete(s.Events, id)
		} else if cursor, _ := fields["cursor"].(string); strings.HasPrefix(cursor, "2:") {
			fields["cursor"] = strings.TrimSuffix(cursor, "aged")
		}
	}
}

// TestReleased_AgedCluster reads a release's packs, key files and pruned history, first from its
// data directories and archives, and then from its backup.
func TestReleased_AgedCluster(t *testing.T) {
	tier.CI(t)
	released.Together(t, startedReleases(released.V040), func(t *testing.T, r released.Release) {
		t.Run("restarted", func(t *testing.T) {
			h := planHosts(t, program(t), "aged")
			state := unpackAged(t, r, h.dir)
			var ago time.Duration
			if state.StoppedMS != 0 { // the young ids then never expire
				ago = time.Since(time.UnixMilli(state.StoppedMS))
			}
			h.prepareAged(state.Recipient, agedArchives, time.Now().Add(-ago))
			h.startWithSmallSegments(ago)
			if state.StoppedMS != 0 {
				h.expectYoungIDs(state)
			}
			h.expectAged(state)
			h.expectProofs(h.dir, "consistent")
		})
		t.Run("restored", func(t *testing.T) {
			h, dir := planHosts(t, program(t), "restored"), t.TempDir()
			state := unpackAged(t, r, dir)
			state.forgetPrunedFounder()
			h.restoreFrom(dir)
			h.startWithSmallSegments(0)
			if time.Since(time.UnixMilli(state.StoppedMS)) < 123*24*time.Hour {
				h.expectYoungIDs(state)
			}
			h.expectAged(state)
			h.expectProofs(dir, "restored")
		})
	})
}

func unpackAged(t *testing.T, r released.Release, dir string) agedState {
	t.Helper()
	unpack(t, storedBy(r).part("aged"), dir)
	if wrong := wrongAgedFiles(r, dir); len(wrong) > 0 {
		t.Fatal(wrong)
	}
	return released.Read[agedState](t, filepath.Join(dir, "kept.json"))
}

func wrongAgedFiles(r released.Release, dir string) (wrong []string) {
	counts := agedKeyFiles(r)
	maps.Copy(counts, agedFiles)
	for pattern, want := range counts {
		if found, _ := filepath.Glob(filepath.Join(dir, pattern)); len(found) != want {
			wrong = append(wrong, fmt.Sprintf("%d files match %s, want %d", len(found), pattern, want))
		}
	}
	return wrong
}

// startWithSmallSegments runs the voters in this process, because the binary has no such setting.
// Their clocks are behind by ago.
func (h *hosts) startWithSmallSegments(ago time.Duration) {
	h.t.Helper()
	h.startInProcess(devRegions, func(o *node.Options) {
		o.SegmentRecords, o.Now = agedSegmentRecords, func() time.Time { return time.Now().Add(-ago) }
	})
}

// expectYoungIDs retries a payment from each key file with unexpired ids, and expects its first response.
func (h *hosts) expectYoungIDs(state agedState) {
	h.t.Helper()
	for i := 0; i < agedYoungIDs; i += agedKeyFileKeys / 2 {
		paid, err := h.depositCent(state.Wallet, fmt.Sprint("young-", i))
		if wantMinor := state.BalanceMinor - int64(agedYoungIDs-1-i); err != nil || !paid.GetRepeat() || paid.GetBalanceMinor() != wantMinor {
			h.t.Fatalf("the retry of young-%d returned {%v} and %v, want a repeat with a balance of %d", i, paid, err, wantMinor)
		}
	}
}

func (h *hosts) expectAged(state agedState) {
	h.t.Helper()
	h.expectReads(state.Reads)
	h.expectEvents(state.Events)
	for i := range agedExpiredIDs {
		if _, err := h.depositCent(state.Wallet, fmt.Sprint("old-", i)); client.CodeOf(err) != "key_expired" {
			h.t.Fatalf("the retry of old-%d returned %v, want key_expired", i, err)
		}
	}
	if paid, err := h.depositCent(state.Wallet, "new"); err != nil || paid.GetBalanceMinor() != state.BalanceMinor+1 {
		h.t.Errorf("a new deposit returned {%v} and %v, want a balance of %d", paid, err, state.BalanceMinor+1)
	}
	var v verdict
	h.ask(&v, "ledger", "verify")
	if len(v.Shards) != 2 || v.Shards[0].Replicas != len(devRegions) || !v.Shards[0].HashEqual {
		h.t.Errorf("ledger verify did not compare every voter's pack: %+v", v.Shards)
	}
}

func (h *hosts) depositCent(wallet, id string) (*edgereelv1.CashResponse, error) {
	return h.client.Operator(h.file.OperatorToken).Deposit(h.t.Context(), &edgereelv1.DepositRequest{Wallet: wallet, TransactionId: id, AmountMinor: 1, Currency: "EUR"})
}

// prepareAged is prepareStored for the aged cluster.
func (h *hosts) prepareAged(recipient string, archives map[string]config.Archive, from time.Time) {
	h.t.Helper()
	plan := h.readPlan()
	plan.Shards, plan.SlotsPerShard = 2, 16
	for i, n := range plan.Nodes {
		cfg := &plan.Nodes[i].Config
		cfg.Operators = append(slices.Clone(cfg.Operators), config.Operator{ID: "nova", Jurisdiction: "demo"})
		cfg.Storage.Archive = archives[n.Node]
		cfg.Approvals = config.ApprovalsByName
	}
	h.prepareStored(plan, recipient, from)
}

// TestWriteFolder_Aged has the latest release write the aged cluster; see testdata/folders/README.md.
func TestWriteFolder_Aged(t *testing.T) {
	stored := newStoredData(t)
	h := planHosts(t, programWithClock(t, fmt.Sprintf("SegmentRecords: %d, KeyFileKeys: %d, ", agedSegmentRecords, agedKeyFileKeys)), "aged")
	for _, dir := range []string{"keys", "dev-backup", "archive-folder", "archive-target"} {
		h.must(os.MkdirAll(filepath.Join(h.dir, dir), 0o700))
	}
	recipient, err := backup.NewIdentity(devBackupKey(h.dir))
	h.must(err)
	state, round := agedState{Recipient: recipient}, ""
	run := func(ago time.Duration, archives map[string]config.Archive, use func()) {
		h.prepareAged(recipient, archives, time.Now().Add(-ago))
		h.setClocksBehind(ago)
		h.startRegions()
		h.awaitCheckpoints() // the newest ledger version is then active
		use()
		h.ok(h.run("backup", "now"))
		for _, name := range devRegions {
			h.end(name)
		}
	}
	deposit := func(wallet, prefix string, count int) (balanceMinor int64) {
		for i := range count {
			paid, err := h.depositCent(wallet, fmt.Sprint(prefix, i))
			h.must(err)
			balanceMinor = paid.GetBalanceMinor()
		}
		return balanceMinor
	}
	setTerm := func(term string) {
		for _, person := range []string{"ann", "ben"} {
			h.ok(h.run("ledger", "retention", "set", term, "--person", person, "--reason", "licence"))
		}
	}

	var pruned string
	run(agedBy, nil, func() {
		p := h.openPurse("anna")
		state.Wallet = p.wallet
		deposit(p.wallet, "old-", agedExpiredIDs)
		round = h.playFairRound(p)
		opened, err := h.client.Operator(h.file.OperatorToken).OpenWallet(t.Context(), &edgereelv1.OpenWalletRequest{Player: "boris", Currency: "EUR", HomeRegion: "us-east"})
		h.must(err)
		pruned = opened.GetWallet().GetWallet()
		deposit(pruned, "old-", 3*agedSegmentRecords)
		h.ok(h.run("ledger", "retention", "hold", "case-1", "--wallet", p.wallet, "--person", "ann", "--reason", "court"))
		setTerm("124d")
	})
	run(0, nil, func() {
		deposit(pruned, "young-", 2*agedSegmentRecords)
		state.BalanceMinor = deposit(state.Wallet, "young-", agedYoungIDs)
	})
	// The archives are added last, so that they receive a pack instead of its segments.
	run(0, agedArchives, func() {
		wrong := func() []string { return wrongAgedFiles(released.Latest(), h.dir) }
		poll.UntilOrReport(t, func() string { return fmt.Sprint(wrong()) }, 2*time.Minute, func() bool { return len(wrong()) == 0 })
		setTerm("off") // nothing more is pruned, however old the tarball gets
		writeProofs(h, round)
		state.Events, state.Reads = h.events(), newScript(h.cluster).record([]question{
			{call: "HistoryService/GetRetention", body: `{}`},
			{call: "OperatorService/GetStatement", body: fmt.Sprintf(`{"wallet":%q}`, pruned)},
			{call: "OperatorService/GetStatement", body: fmt.Sprintf(`{"wallet":%q}`, state.Wallet)},
		})
	})
	state.StoppedMS = time.Now().UnixMilli()
	out, err := json.Marshal(state)
	h.must(err)
	write(t, filepath.Join(h.dir, "kept.json"), out)
	pack(t, stored.part("aged"), h.dir, "cluster.json", "node.yaml", "node.log", "compiled")
}
