//go:build unix

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
)

// The tarball has two copies of the cluster's directory: one from before the restored voters'
// first start, and one from after they have served and been backed up.
const (
	beforeFirstStart = "unstarted"
	afterFirstStart  = "continued"
)

// The area eu has the majority of the registry, so that us can be restored alone.
var (
	healthyVoters  = []string{"eu-west", "eu-central", "eu-north"}
	restoredVoters = []string{"us-east", "us-central", "us-north"}
)

// restoredAreaState is the kept.json of the cluster with a restored area.
type restoredAreaState struct {
	Recipient string `json:"recipient"`
	// Dir and Port are the directory and the first port that the restored voters' node.yaml names.
	Dir  string `json:"dir"`
	Port int    `json:"port"`
	// Reopened holds once the restored voters have started, and the others after they have served.
	Reopened  []keptRead     `json:"reopened"`
	Continued []keptRead     `json:"continued"`
	Events    map[string]any `json:"events"`
}

// forgetTokenGenerations removes what ended the players' tokens in the restored area. A whole restore
// ends them with the cluster's new id.
func (s restoredAreaState) forgetTokenGenerations() {
	for _, read := range s.Continued {
		response, _ := read.Response.(map[string]any)
		answer, _ := response["answer"].(map[string]any)
		if answer["tokenGeneration"] == fmt.Sprint(uint64(2)<<32) { // that of epoch 2
			delete(answer, "tokenGeneration")
		}
	}
}

// TestReleased_RestoredArea opens a cluster in which a release has restored one area: before that area's
// first start, after it, and from the backup, which has a gap there.
func TestReleased_RestoredArea(t *testing.T) {
	tier.CI(t)
	released.InTurn(t, startedReleases(released.V080), func(t *testing.T, r released.Release) {
		dir := t.TempDir()
		unpack(t, storedBy(r).part("restored-area"), dir)
		state := released.Read[restoredAreaState](t, filepath.Join(dir, "kept.json"))
		t.Run(beforeFirstStart, func(t *testing.T) {
			h := restartRestoredArea(t, filepath.Join(dir, beforeFirstStart), state)
			h.awaitOwedBlocks()
			h.expectReads(state.Reopened)
			h.playAndVerify()
		})
		t.Run(afterFirstStart, func(t *testing.T) {
			h := restartRestoredArea(t, filepath.Join(dir, afterFirstStart), state)
			h.expectReads(state.Continued)
			h.expectEvents(state.Events)
			h.playAndVerify()
		})
		t.Run("restored", func(t *testing.T) {
			h := planAreas(t, program(t), "restored")
			state.forgetTokenGenerations()
			h.onBackup(filepath.Join(dir, afterFirstStart), "verify")
			h.restoreFrom(filepath.Join(dir, afterFirstStart))
			h.startInProcess(areaVoters, func(*node.Options) {})
			h.expectReads(state.Continued)
			h.expectEvents(state.Events)
			h.playAndVerify()
		})
	})
}

// restartRestoredArea starts a copy of a stored cluster. The restored voters keep the node.yaml that
// the release gave them, with this test's directory and ports.
func restartRestoredArea(t *testing.T, stored string, state restoredAreaState) *hosts {
	t.Helper()
	h := planAreas(t, program(t), "areas")
	copyPrivate(t, h.dir, stored)
	h.prepareStored(h.readPlan(), state.Recipient, time.Now())
	moves := []string{state.Dir, h.dir}
	for i := range 2 * len(areaVoters) {
		moves = append(moves, fmt.Sprint(":", state.Port+i), fmt.Sprint(":", h.port+i))
	}
	authority, err := transport.LoadAuthority(filepath.Join(h.dir, "ca"))
	h.must(err)
	for _, name := range restoredVoters {
		settings := readFile(t, filepath.Join(stored, "nodes", name, "node.yaml"))
		write(t, h.path(name, "node.yaml"), []byte(strings.NewReplacer(moves...).Replace(string(settings))))
		// A renewal keeps the stored certificate's generation. The restore has revoked the earlier ones.
		write(t, h.path(name, transport.CertFile), readFile(t, filepath.Join(stored, "nodes", name, transport.CertFile)))
		cfg, err := restore.NodeConfig(provision.Folder(h.dir), name)
		h.must(err)
		renewed, err := provision.Issue(authority, cfg, time.Now(), provision.CertificateLife)
		h.must(err)
		h.must(renewed.Save(h.path(name)))
	}
	h.startInProcess(areaVoters, func(*node.Options) {})
	return h
}

// copyPrivate copies a directory with permissions that a node accepts for its keys.
func copyPrivate(t *testing.T, to, from string) {
	t.Helper()
	runIn(t, from, nil, "cp", "-Rp", ".", to)
}

// owedBlockFiles returns the restored voters' lists of blocks that the other area still lacks.
func (h *hosts) owedBlockFiles() []string {
	found, err := filepath.Glob(h.path("*", "data", "owed-blocks.json"))
	h.must(err)
	return found
}

func (h *hosts) awaitOwedBlocks() {
	h.t.Helper()
	poll.Until(h.t, "the restored voters still owe blocks", time.Minute, func() bool { return len(h.owedBlockFiles()) == 0 })
}

func (h *hosts) playAndVerify() {
	h.t.Helper()
	h.ok(h.run("operator", "set", "demo", "--jurisdiction", "TEST", "--reason", "test players"))
	h.ok(h.run("play", "--game", "harbor-lines", "--rounds", "6", "--players", "6", "--history", "history.jsonl"))
	h.ok(h.run("ledger", "verify", "--history", "history.jsonl"))
}

// TestWriteFolder_RestoredArea has the latest release lose and recover an area; see testdata/folders/README.md.
func TestWriteFolder_RestoredArea(t *testing.T) {
	stored, copies := newStoredData(t), t.TempDir()
	h := planAreas(t, released.Latest().Program(t), "areas")
	for _, dir := range []string{"keys", "dev-backup"} {
		h.must(os.MkdirAll(filepath.Join(h.dir, dir), 0o700))
	}
	recipient, err := backup.NewIdentity(devBackupKey(h.dir))
	h.must(err)
	h.prepareStored(h.readPlan(), recipient, time.Now())
	h.startPlanned(areaVoters)
	h.awaitCheckpoints() // the newest ledger version is then active
	s := newScript(h.cluster)
	succeed := func(questions ...question) {
		for _, q := range questions {
			if response, _ := s.askSignedIn(q).(map[string]any); fmt.Sprint(response["status"]) != "200" {
				t.Fatalf("%s: %v", q, response)
			}
		}
	}
	endAll := func(voters []string, signal syscall.Signal) {
		for _, name := range voters {
			h.hand[name].end(t, signal)
		}
	}
	deposit := func(id string) question {
		return question{call: "OperatorService/Deposit", as: "luna", body: `{"wallet":"$local","transaction_id":"` + id + `","amount_minor":9000,"currency":"EUR"}`}
	}

	// Lucy has an open round in the area that is lost. Luke's wallet is in the other one.
	succeed(
		question{call: "BrandService/SetBrand", body: `{"operator":"luna","create":true,"jurisdiction":"demo","area":"us","reason":"contract"}`},
		question{call: "OperatorService/OpenWallet", as: "luna", body: `{"player":"luke","currency":"EUR","home_region":"eu-west"}`, keep: map[string]string{"abroad": "answer.wallet.wallet"}},
		question{call: "OperatorService/OpenWallet", as: "luna", body: `{"player":"lucy","currency":"EUR","home_region":"us-east"}`, keep: map[string]string{"local": "answer.wallet.wallet"}},
		deposit("before"),
		question{call: "OperatorService/IssuePlayerToken", as: "luna", body: `{"player":"lucy","wallet":"$local","ttl_seconds":3600}`, keep: map[string]string{"player": "answer.token"}},
		question{call: "PlayerService/OpenSession", as: "player", body: `{"wallet":"$local","game":"comet-spins","key":"sit-1","client_seed":"luck"}`, keep: map[string]string{"session": "answer.session.session"}},
		question{call: "PlayerService/Play", as: "player", body: `{"wallet":"$local","session":"$session","step":1,"mode":"buy","stake_minor":10}`},
	)
	h.ok(h.run("backup", "now"))

	// Luke's exclusion cannot reach his wallet before his area is lost, so the restore owes it.
	endAll(healthyVoters, syscall.SIGTERM)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	_, err = h.client.Operator(s.names["luna"]).BlockPlayer(ctx, &edgereelv1.BlockPlayerRequest{Player: "luke", Key: "exclusion", SelfExclusion: true, Person: "ann", Reason: "request"})
	cancel()
	t.Log("the exclusion returned:", err)
	endAll(restoredVoters, syscall.SIGKILL)
	h.nodeEnv = []string{"EDGEREEL_KEYS_AUTHORITY=" + filepath.Join(h.dir, "ca", transport.CAKeyFile)} // they certify the restored voters
	for _, name := range healthyVoters {
		h.start(name)
	}
	h.nodeEnv = nil
	out := filepath.Join(h.home, "areas-us")
	recovery := []string{"cluster", "recover", "--area", "us", "--config", h.path("us-east", "node.yaml"), "--identity", devBackupKey(h.dir), "--out", out, "--wait", "0s", "--yes"}
	var r result
	poll.UntilOrReport(t, func() string { return r.stderr }, time.Minute, func() bool {
		r = h.run(append(recovery, "--dry-run")...)
		return r.code == 0
	})
	h.ok(h.run(recovery...))
	endAll(healthyVoters, syscall.SIGTERM)
	for _, name := range restoredVoters {
		h.must(os.RemoveAll(h.path(name)))
		h.must(os.Rename(filepath.Join(out, "nodes", name), h.path(name)))
	}
	if owed := h.owedBlockFiles(); len(owed) != len(restoredVoters) {
		t.Fatalf("only these voters owe blocks: %q", owed)
	}
	copyPrivate(t, filepath.Join(copies, beforeFirstStart), h.dir)

	h.startPlanned(areaVoters)
	h.awaitOwedBlocks()
	reads := []question{
		{call: "OperatorService/GetWallet", as: "luna", body: `{"wallet":"$abroad"}`},
		{call: "ProtectionService/ListBlocks", as: "luna", body: `{"player":"luke"}`},
		{call: "OperatorService/GetWallet", as: "luna", body: `{"wallet":"$local"}`},
		{call: "OperatorService/GetStatement", as: "luna", body: `{"wallet":"$local"}`},
	}
	state := restoredAreaState{Recipient: recipient, Dir: h.dir, Port: h.port, Reopened: s.record(reads)}
	succeed(deposit("after"))
	h.playAndVerify()
	state.Continued, state.Events = s.record(reads), h.events()
	h.ok(h.run("backup", "now"))
	endAll(areaVoters, syscall.SIGTERM)
	copyPrivate(t, filepath.Join(copies, afterFirstStart), h.dir)
	kept, err := json.Marshal(state)
	h.must(err)
	write(t, filepath.Join(copies, "kept.json"), kept)
	pack(t, stored.part("restored-area"), copies, "cluster.json", "node.log", "compiled")
}
