package cli

import (
	"bytes"
	"cmp"
	"encoding/json"
	"flag"
	"maps"
	"os"
	"path/filepath"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
	"github.com/edgereel/edgereel/node/config"
)

var update = flag.Bool("update", false, "write the golden files anew")

const (
	exampleWallet = "0cb30b8a8b7d663d33639ba1b41011ae"
	exampleHash   = "25fcecfd2227007ec2688f9a05a2049c86c6bfe257841e9f5fca90d5ebe2eee7"
	exampleDigest = "be4cfca150e5f0e1be4cfca150e5f0e1be4cfca150e5f0e1be4cfca150e5f0e1"
)

func exampleSession() *edgereelv1.Session {
	return &edgereelv1.Session{
		Session: exampleWallet + "-3", Game: "comet-spins", Commitment: exampleHash, ClientSeed: "mine", NextStep: 12, Rounds: 9,
		OpenRound: &edgereelv1.Round{
			Round: exampleWallet + "-41", ModuleDigest: exampleDigest, Mode: "base", StakeMinor: 100, WinSoFarMinor: 250, NextActions: 2,
		},
	}
}

// outputs is one example of everything a script can read.
func outputs() map[string]any {
	response := &edgereelv1.StatusResponse{
		Cluster: "dev-12953fd8", Node: "eu-west-1", Region: "eu-west", Version: "0.1.0",
		Members: []*edgereelv1.Member{{
			Node: "eu-west-1", Region: "eu-west", Roles: []string{"edge", "voter"}, State: "alive", ApiAddress: "127.0.0.1:26896",
			MeshAddress: "127.0.0.1:26896", Leads: []uint32{1}, LoadPercent: 3, Draining: new(false),
		}},
		Shards: []*edgereelv1.ShardStatus{{
			Shard: 1, HomeRegion: "eu-west", Leader: "eu-west-1", Term: 3, AppliedIndex: 230, LastIndex: 231, ShardSeq: 221, Lag: 1, Trouble: "stands still",
			Voters: []string{"eu-west-1", "us-east-1", "ap-south-1"},
		}},
		Modules: []*edgereelv1.ModuleStatus{
			{Digest: exampleDigest, Loaded: true, VerifiedAtMs: 1_790_000_000_000},
			{Digest: exampleHash, Trouble: "none of 2 nodes delivered the blob"},
		},
		Registry: &edgereelv1.RegistryStatus{Leader: "eu-west-1", RegistrySeq: 7, Voters: []string{"eu-west-1", "us-east-1", "ap-south-1"}},
	}
	status, err := newStatusReport([]admin.Node{{Name: "eu-west-1", Status: response}, {Name: "us-east-1", Err: admin.ErrDead}})
	if err != nil {
		panic(err)
	}
	return map[string]any{
		"play": playReport{Schema: 1, Result: load.Result{
			Rounds: 200, Steps: 210, Acknowledged: 212, StakeTotalMinor: 20000, WinTotalMinor: 24410,
			P50MS: 3.338, P99MS: 34.474, Failovers: 1, LongestGapMS: 749.47,
		}},
		"wallet-show": newWalletReport(&edgereelv1.OperatorGetWalletResponse{
			Wallet: &edgereelv1.Wallet{
				Wallet: exampleWallet, Currency: "EUR", Exponent: 2, BalanceMinor: 104410, HeldMinor: 350, WalletSeq: 214,
				Sessions: []*edgereelv1.Session{exampleSession()},
			},
			Position: &edgereelv1.Position{Shard: 1, Epoch: 1, ShardSeq: 221, ShardHash: exampleHash, Node: "eu-west-1"},
			Block:    exampleBlock(),
		}),
		"games": newGameReports(&edgereelv1.ListGamesResponse{Games: []*edgereelv1.Game{{
			Id: "comet-spins", Version: "1.0.0", Digest: exampleDigest, Rtp: "0.958926400396", Enabled: true,
			Modes: []*edgereelv1.Mode{
				{Name: "base", CostX100: 100, Rtp: "0.958926400396", MaxWinX: 800},
				{Name: "buy", CostX100: 7500, Rtp: "0.965029704384", MaxWinX: 800},
			},
		}}}),
		"cluster-status": status,
		"cluster-init": &initReport{
			Schema: 1, Cluster: "prod", ClusterFile: "/prod/cluster.json", Authority: "/prod/ca", ExpiresAtMS: 1_805_512_436_000,
			Nodes: []initNodeReport{{"eu-west-1", "eu-west", true, "/prod/nodes/eu-west-1", "eu-west-1a", "eu"}},
		},
		"cluster-certificate": &certificateReport{1, "prod", "eu-west-1", "/prod/nodes/eu-west-1/node.pem", 1_805_512_436_000, "/prod/ca.of-prod-1"},
		"node-wrap": &wrapReport{
			Schema: 1, Files: []wrapFileReport{{"/var/lib/edgereel/seeds.json", []string{"age"}}},
			Providers: []wrapProviderReport{{"age", "/var/lib/edgereel/wrap-key.txt", false, "the identity is missing: put it back"}},
		},
		"node-check": &nodeCheckReport{Schema: 1, Node: "eu-west-1", Findings: []finding.Finding{
			{Check: "certificate", State: finding.Fine, Says: "good for 89 more days"},
			{
				Check: "node us-east-1", State: finding.Failed, Says: "10.0.2.10:7443 does not answer on UDP: nothing answers there",
				Do: "start the node there, or run this check there at the same time; if one runs, let UDP through the firewalls",
			},
		}},
		"support-bundle": &bundleReport{
			1, "/help.tar.gz", 48_123,
			[]string{"version.txt", "findings.json", "nodes/eu-west-1/status.json"},
			[]string{"the status of us-east-1: no response from 10.0.2.10:7443"},
		},
		"doctor": &doctorReport{Schema: 1, Health: admin.Health{
			CanLoseNodes: []string{"us-east-1"}, CanLoseRegions: []string{"us-east"}, Unknown: []uint32{},
			Unhealthy: []admin.Unhealthy{{Node: "us-east-1", Shards: []uint32{0, 1}, Problem: "it does not respond to the leader"}},
		}, Links: []finding.Finding{finding.Good("links of eu-west-1", "to ap-south-1 131.2 ms, loss >= 0.05%, 1.4 Mbit/s")}, Notes: []finding.Finding{}, Findings: []finding.Finding{{
			Check: "node us-east-1", State: finding.Failed, Says: "its host is up, but no process listens at 10.0.2.10:7443",
			Do: "start the node; the end of its log shows why it exited",
		}}},
		"cluster-rebalance": &rebalanceReport{Schema: 1, State: rebalancePlanned, Plan: "5f0c2a9be417", Moves: []shardMoveReport{{4, "eu-west-1", "eu-west-2", "", []string{}}}, Hosts: []placedHost{{"eu-west-2", "eu-west", []uint32{4}, []uint32{4}, false, false, "eu"}}},
		"cluster-invite":    &inviteReport{1, "eu-west-2", 1_805_512_436_000, "edgereel1.e30.eyJhbGciOiJFZERTQSJ9.e30.c2ln"},
		"node-join":         &nodeJoinReport{1, "prod", "eu-west-2", true, "/var/lib/edgereel/node.yaml"},
		"cluster-login":     &loginReport{1, "prod", "/prod/cluster.json", "ann", []string{"auditor"}, 1_805_512_436_000},
		"cluster-use":       &useReport{1, []string{"prod", "staging"}, "prod"},
		"cluster-rotate":    &rotateReport{1, "seeds", "0123456789ab", nil, nil},
		"cluster-tokens":    &tokensReport{1, []issuedTokenReport{{7, "acme/carla", []string{"operator"}, 1790000000000, "ann", true, "brand"}}},
		"cluster-approvals": &approvalsReport{1, "by-token"},
		"cluster-audit-log": &auditLogReport{1, []auditEventReport{{9, 1790000000000, "acme/carla", "carla", true, "FreezeRound", `round="00f3-4"`, "ticket 7", "acme", "applied", "eu-west-1"}}, 9},
		"wallet-approve":    &approvalReport{1, "eyJ", 1790000000000},
		"cluster-revoke":    &revokeReport{1, "holder", "ann", []issuedTokenReport{{7, "ann", []string{"auditor"}, 1790000000000, "sre", true, "cluster"}}},
		"cluster-trust": newTrustReport(&edgereelv1.GetTrustResponse{
			Nodes:       []*edgereelv1.TrustedNode{{Node: "eu-west-1", CertificateExpiresAtMs: 1_805_512_436_000}},
			Keys:        []*edgereelv1.TrustKey{{KeyId: "0123456789ab", Kind: "seeds", State: "active", SinceMs: 1_797_765_236_000}},
			Invitations: []*edgereelv1.Invitation{{Node: "eu-west-2", Role: "voter", ExpiresAtMs: 1_797_765_236_000}},
			Events:      []*edgereelv1.TrustEvent{{TrustSeq: 2, AtMs: 1_797_765_236_000, By: "acme", Person: "Ann", Action: "key active", About: "seeds 0123456789ab"}},
		}),
		"cluster-upgrade":  &upgradeReport{1, "1.1.0", []string{"us-east-1", "eu-west-1"}, nil, []loweredPool{{Operator: "acme", Pool: "gold", Currency: "EUR", Exponent: 2, MaxCostBeforeMinor: 49975, MaxCostMinor: 24988, Modes: []loweredMode{{Game: "comet-spins", Mode: "buy", HighestCostMinor: 37500, RTPBefore: "0.993000", RTP: "0.983658"}}}}},
		"node-reload":      &reloadReport{1, true, []config.Change{{Key: "limits.burst", From: "2000", To: "500", Live: true}}},
		"cluster-seed-key": &seedKeyReport{1, []string{"/prod/keys/seeds.json"}, "0123456789ab", 1_805_512_436_000},
		"cluster-token":    &tokenReport{Schema: 1, Holder: "ann", Roles: []string{"auditor"}, ExpiresAtMS: 1_797_765_236_000, Token: "eyJhbGciOiJFZERTQSJ9.e30.c2ln"},
		"ledger-verify": &verify.Report{
			Schema: 1, Shards: []verify.Shard{{Shard: 1, ShardSeq: 221, HashEqual: true, Replicas: 2}},
			Replicas:     []verify.Replica{{Shard: 1, Node: "eu-west-1", ShardSeq: 224}, {Shard: 1, Node: "ap-south-1", ShardSeq: 221}},
			Acknowledged: 212, Missing: 1, Replayed: 210, Unrevealed: 4, CommittedFirst: 9, DrawnAtOpening: 2, NotShown: 1, Nodes: []string{"eu-west-1", "ap-south-1"}, Unreachable: []string{"us-east-1"},
			Problems: []check.Problem{{
				Check: check.Missing, Wallet: exampleWallet, Key: exampleWallet + "-3/7", Shard: 1, Seq: 97, Detail: "acknowledged, but not in the journal",
			}},
		},
		"history": history.Record{
			Schema: 1, CallNS: 1795362368986490842, ReturnNS: 1795362368991173642, Wallet: exampleWallet, Kind: history.KindPlay,
			Key: exampleWallet + "-3/7", Effect: history.Applied, StakeMinor: 100, CostMinor: 100, WinMinor: 250, RoundWinMinor: 250,
			BalanceMinor: 104410, WalletSeq: 214, Shard: 1, Epoch: 1, ShardSeq: 221, ShardHash: exampleHash, Mode: "base",
			Session: exampleWallet + "-3", Round: exampleWallet + "-41", Step: 7, ModuleDigest: exampleDigest, DrawsDigest: exampleHash,
			Node: "eu-west-1", Attempts: 1,
		},
	}
}

// TestJSON_Golden holds what scripts read: fields may be added, none may change
// or go.
func TestJSON_Golden(t *testing.T) {
	document, err := os.ReadFile("../../../docs/cli-json.md")
	if err != nil {
		t.Fatal(err)
	}
	all := outputs()
	maps.Copy(all, studioOutputs())
	maps.Copy(all, benchOutputs())
	maps.Copy(all, roundOutputs())
	maps.Copy(all, resolveOutputs())
	maps.Copy(all, cashOutputs())
	maps.Copy(all, brandOutputs())
	maps.Copy(all, operatorOutputs())
	maps.Copy(all, releaseOutputs())
	maps.Copy(all, tryOutputs())
	maps.Copy(all, importOutputs())
	for name, value := range all {
		var out bytes.Buffer
		if err := printJSON(&out, value); err != nil {
			t.Fatal(err)
		}
		if bytes.Count(out.Bytes(), []byte("\n")) != 1 {
			t.Errorf("%s is not one line", name)
		}
		path := filepath.Join("../../edgereel/testdata/json", name+".json")
		if *update {
			if err := os.WriteFile(path, out.Bytes(), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		golden, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(out.Bytes(), golden) {
			t.Errorf("%s prints\n%s want\n%s", name, out.Bytes(), golden)
		}
		documented(t, name, string(document), golden)
	}
}

// sectionOfExample names the sections of the examples that are not called as their commands are.
// The latest release's recording knows an example by its name.
var sectionOfExample = map[string]string{
	"cluster-blocks": "cluster-throttled", "cluster-token": "cluster-issue-token", "ledger-round": "ledger-export-round",
	"operator-verify": "operator-test-wallet", "player-exclude": "player-import-exclusions", "studio-release": "studio-show",
}

// documented fails for a field, also an inner one, that docs/cli-json.md does not have.
func documented(t *testing.T, name, document string, golden []byte) {
	t.Helper()
	listed := listedFields(document, cmp.Or(sectionOfExample[name], name))
	var value any
	if err := json.Unmarshal(golden, &value); err != nil {
		t.Fatal(err)
	}
	if list, ok := value.([]any); ok {
		value = list[0]
	}
	fields, _ := value.(map[string]any)
	if fields["schema"] != float64(1) {
		t.Errorf("%s has no schema", name)
	}
	delete(fields, "schema")
	delete(fields, "manifest")     // abi.md has it
	delete(fields, "presentation") // the studio's own
	for _, path := range paths(fields, "") {
		if !listed[path] && !listed[path+"[]"] {
			t.Errorf("docs/cli-json.md does not have %s of %s", path, name)
		}
	}
}

// paths names all fields of an object as listedFields does: inner ones behind a dot, those of
// a list's objects behind brackets.
func paths(object map[string]any, before string) []string {
	var all []string
	for field, value := range object {
		many := ""
		if list, ok := value.([]any); ok && len(list) > 0 {
			if _, objects := list[0].(map[string]any); objects {
				many, value = "[]", list[0]
			}
		}
		path := before + field + many
		all = append(all, path)
		if inner, ok := value.(map[string]any); ok {
			all = append(all, paths(inner, path+".")...)
		}
	}
	return all
}

func TestAmount(t *testing.T) {
	for _, test := range []struct {
		minor    int64
		exponent uint32
		want     string
	}{
		{12345, 2, "123.45 EUR"},
		{5, 2, "0.05 EUR"},
		{-5, 2, "-0.05 EUR"},
		{0, 2, "0.00 EUR"},
		{7, 0, "7 EUR"},
		{-9223372036854775808, 2, "-92233720368547758.08 EUR"},
		{1, 8, "0.00000001 EUR"},
	} {
		if got := amount(test.minor, test.exponent, "EUR"); got != test.want {
			t.Errorf("%d with %d: %q, want %q", test.minor, test.exponent, got, test.want)
		}
	}
}
