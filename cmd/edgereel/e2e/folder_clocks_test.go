//go:build unix

package e2e

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/nodes"
	"github.com/edgereel/edgereel/testkit/released"
)

// programWithClock builds the latest release's binary with a clock that setClocksBehind controls.
// moreOptions is Go source for further fields of node.Options.
func programWithClock(t *testing.T, moreOptions string) string {
	t.Helper()
	return released.Latest().PatchedProgram(t, "cmd/internal/nodecmd/nodecmd.go", "node.Options{", `node.Options{Now: func() time.Time {
		text, _ := os.ReadFile(os.Getenv("CLOCK_FILE"))
		ago, _ := time.ParseDuration(string(text))
		return time.Now().Add(-ago)
	}, `+moreOptions)
}

// setClocksBehind sets the clocks of all nodes of programWithClock at once, also while they run.
func (h *hosts) setClocksBehind(ago time.Duration) {
	h.t.Helper()
	path := filepath.Join(h.home, "clock")
	write(h.t, path+".next", []byte(ago.String()))
	h.must(os.Rename(path+".next", path))
	h.nodeEnv = []string{"CLOCK_FILE=" + path}
}

// startInProcess runs the voters in this process, with options that the binary has no setting for.
func (h *hosts) startInProcess(voters []string, options func(*node.Options)) {
	h.t.Helper()
	var configs []config.Config
	for _, name := range voters {
		cfg, err := restore.NodeConfig(provision.Folder(h.dir), name)
		h.must(err)
		configs = append(configs, cfg)
	}
	nodes.Launcher{Options: options}.Start(h.t, configs...)
	h.connect()
}

func (h *hosts) readPlan() provision.Plan {
	h.t.Helper()
	plan, err := provision.ReadPlan(filepath.Join(h.home, "plan.yaml"))
	h.must(err)
	return plan
}

// prepareStored writes the settings of a cluster whose clocks can be in the past, and certificates and a
// token that are valid from the given time until after today. It keeps existing keys and data.
func (h *hosts) prepareStored(plan provision.Plan, recipient string, from time.Time) {
	h.t.Helper()
	plan.Apart = false
	for i := range plan.Nodes {
		cfg := &plan.Nodes[i].Config
		cfg.Backup = config.Backup{Target: config.Target{URL: devBackup(h.dir)}, Recipients: []string{recipient}}
		// With a short log, a voter cannot rebuild its state or its journal by replaying it.
		cfg.Raft = config.Raft{SnapshotEntries: 30, SnapshotCheckMS: 500, TrailingEntries: 20}
	}
	prepared, err := provision.Prepare(provision.Folder(h.dir), plan, from)
	h.must(err)
	issuer, err := prepared.Tokens()
	h.must(err)
	issuer.Now = func() time.Time { return from }
	validFor := time.Since(from) + 2*agedBy
	file := &clusterfile.File{Schema: clusterfile.Schema, CA: prepared.CA()}
	file.OperatorToken, err = issuer.Operator("demo", gateway.AllRoles(), validFor)
	h.must(err)
	for _, n := range plan.Nodes {
		h.must(prepared.Certify(n.Node, from, validFor))
		file.Nodes = append(file.Nodes, clusterfile.Node{Node: n.Node, Region: n.Region, API: n.Public, Admin: n.Config.Addresses.Admin})
	}
	h.must(clusterfile.Write(filepath.Join(h.dir, "cluster.json"), file))
}
