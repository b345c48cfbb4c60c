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

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/internal/backup"
	"github.com/edgereel/edgereel/internal/backup/restore"
	"github.com/edgereel/edgereel/internal/cluster/provision"
	"github.com/edgereel/edgereel/internal/testkit/nodes"
	"github.com/edgereel/edgereel/internal/testkit/released"
	"github.com/edgereel/edgereel/internal/testkit/tier"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/storage"
)

// The aged cluster has the files that take months to appear. Shard 1 has a pack and key files, and
// shard 2 is pruned. Its segments are small, because a pack of the usual size has 8 MiB of salts.
const (
	agedSegmentRecords = 16
	agedBy             = 200 * 24 * time.Hour
	agedExpiredIDs     = 2 * agedSegmentRecords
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
	"nodes/*/data/expired/1/*.keys":                          6,
	"nodes/*/data/roots/*":                                   6,
}

// agedState is the aged cluster's kept.json.
type agedState struct {
	Recipient    string `json:"recipient"`
	Wallet       string `json:"wallet"`
	BalanceMinor int64  `json:"balance_minor"`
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
	released.Together(t, released.V040, func(t *testing.T, r released.Release) {
		t.Run("restarted", func(t *testing.T) {
			h := planHosts(t, program(t), "aged")
			state := unpackAged(t, r, h.dir)
			h.prepareAged(state.Recipient, agedArchives, time.Now())
			h.startWithSmallSegments()
			h.expectAged(state)
			h.expectProofs(h.dir, "consistent")
		})
		t.Run("restored", func(t *testing.T) {
			h, dir := planHosts(t, program(t), "restored"), t.TempDir()
			state := unpackAged(t, r, dir)
			state.forgetPrunedFounder()
			h.restoreFrom(dir)
			h.startWithSmallSegments()
			h.expectAged(state)
			h.expectProofs(dir, "restored")
		})
	})
}

func unpackAged(t *testing.T, r released.Release, dir string) agedState {
	t.Helper()
	unpack(t, storedBy(r).part("aged"), dir)
	if wrong := wrongAgedFiles(dir); len(wrong) > 0 {
		t.Fatal(wrong)
	}
	return released.Read[agedState](t, filepath.Join(dir, "kept.json"))
}

func wrongAgedFiles(dir string) (wrong []string) {
	for pattern, want := range agedFiles {
		if found, _ := filepath.Glob(filepath.Join(dir, pattern)); len(found) != want {
			wrong = append(wrong, fmt.Sprintf("%d files match %s, want %d", len(found), pattern, want))
		}
	}
	return wrong
}

// startWithSmallSegments runs the voters in this process, because the binary has no such setting.
func (h *hosts) startWithSmallSegments() {
	h.t.Helper()
	var configs []config.Config
	for _, name := range devRegions {
		cfg, err := restore.NodeConfig(provision.Folder(h.dir), name)
		h.must(err)
		configs = append(configs, cfg)
	}
	nodes.Launcher{Options: func(o *node.Options) { o.SegmentRecords = agedSegmentRecords }}.Start(h.t, configs...)
	h.awaitVoters(devRegions...)
	h.file = h.readFile()
	h.client = h.reach()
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

// prepareAged writes the settings, and certificates and a token that are valid from the given
// time until after today. It keeps existing keys and data.
func (h *hosts) prepareAged(recipient string, archives map[string]config.Archive, from time.Time) {
	h.t.Helper()
	plan, err := provision.ReadPlan(filepath.Join(h.home, "plan.yaml"))
	h.must(err)
	plan.Shards, plan.SlotsPerShard, plan.Apart = 2, 16, false
	for i, n := range plan.Nodes {
		cfg := &plan.Nodes[i].Config
		cfg.Operators = append(slices.Clone(cfg.Operators), config.Operator{ID: "nova", Jurisdiction: "demo"})
		cfg.Storage.Archive = archives[n.Node]
		cfg.Backup = config.Backup{Target: config.Target{URL: devBackup(h.dir)}, Recipients: []string{recipient}}
		// With a short log, a voter cannot rebuild its journal by replaying it.
		cfg.Raft = config.Raft{SnapshotEntries: 30, SnapshotCheckMS: 500, TrailingEntries: 20}
	}
	prepared, err := provision.Prepare(provision.Folder(h.dir), plan, from)
	h.must(err)
	issuer, err := prepared.Tokens()
	h.must(err)
	issuer.Now = func() time.Time { return from }
	file := &clusterfile.File{Schema: clusterfile.Schema, CA: prepared.CA()}
	file.OperatorToken, err = issuer.Operator("demo", gateway.AllRoles(), 4*agedBy)
	h.must(err)
	for _, n := range plan.Nodes {
		h.must(prepared.Certify(n.Node, from, 4*agedBy))
		file.Nodes = append(file.Nodes, clusterfile.Node{Node: n.Node, Region: n.Region, API: n.Public, Admin: n.Config.Addresses.Admin})
	}
	h.must(clusterfile.Write(filepath.Join(h.dir, "cluster.json"), file))
}

// TestWriteFolder_Aged has the latest release write the aged cluster; see testdata/folders/README.md.
func TestWriteFolder_Aged(t *testing.T) {
	stored := newStoredData(t)
	options := fmt.Sprintf(`node.Options{SegmentRecords: %d, Now: func() time.Time {
		ago, _ := time.ParseDuration(os.Getenv("CLOCK_BEHIND"))
		return time.Now().Add(-ago)
	}, `, agedSegmentRecords)
	h := planHosts(t, released.Latest().PatchedProgram(t, "cmd/edgereel/internal/nodecmd/nodecmd.go", "node.Options{", options), "aged")
	for _, dir := range []string{"keys", "dev-backup", "archive-folder", "archive-target"} {
		h.must(os.MkdirAll(filepath.Join(h.dir, dir), 0o700))
	}
	recipient, err := backup.NewIdentity(devBackupKey(h.dir))
	h.must(err)
	state, round := agedState{Recipient: recipient}, ""
	run := func(ago time.Duration, archives map[string]config.Archive, use func()) {
		h.prepareAged(recipient, archives, time.Now().Add(-ago))
		h.nodeEnv = []string{"CLOCK_BEHIND=" + ago.String()}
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
		state.BalanceMinor = deposit(state.Wallet, "young-", storage.PackSegments*agedSegmentRecords)
	})
	// The archives are added last, so that they receive a pack instead of its segments.
	run(0, agedArchives, func() {
		eventually(t, 2*time.Minute, func() string { return fmt.Sprint(wrongAgedFiles(h.dir)) }, func() bool { return len(wrongAgedFiles(h.dir)) == 0 })
		setTerm("off") // nothing more is pruned, however old the tarball gets
		writeProofs(h, round)
		state.Events, state.Reads = h.events(), newScript(h.cluster).record([]question{
			{call: "HistoryService/GetRetention", body: `{}`},
			{call: "OperatorService/GetStatement", body: fmt.Sprintf(`{"wallet":%q}`, pruned)},
			{call: "OperatorService/GetStatement", body: fmt.Sprintf(`{"wallet":%q}`, state.Wallet)},
		})
	})
	out, err := json.Marshal(state)
	h.must(err)
	write(t, filepath.Join(h.dir, "kept.json"), out)
	pack(t, stored.part("aged"), h.dir, "cluster.json", "node.yaml", "node.log", "compiled")
}
