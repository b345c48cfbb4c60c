package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/released"
)

const (
	dayEdge      = "sa-e1"
	dayOperators = "operators: [{id: acme, jurisdiction: MT}, {id: rival, jurisdiction: GB}]"
)

// foundDayCluster starts three voters and an edge, with the plan of the operations guide.
func foundDayCluster(t *testing.T, script dayScript) *day {
	t.Helper()
	c := &cluster{t: t, bin: os.Getenv(dayOldBinaryEnv), home: t.TempDir(), shards: 12, hand: map[string]*process{}}
	d := &day{
		hosts: &hosts{cluster: c}, script: script, act: "found the cluster",
		voters: slices.Clone(founders), forwarders: map[string]*dayForwarder{}, disks: map[string]*dayDisk{},
	}
	d.ctx, d.abort = context.WithCancelCause(t.Context())
	t.Cleanup(d.showLogs)
	approvals := "approvals: by-token\n"
	if d.foundedOnV020() {
		d.shards, approvals = 3, ""
	} else if !d.script.acts.has("upgrade") {
		approvals = "" // by token is the default
	}
	d.writePlan("prod", approvals)
	d.ok(d.runAny("cluster", "init", "--plan", "plan.yaml", "--out", "prod"))
	d.configureVoters()
	d.startVoters()
	d.addEdge()
	if script.continents && !d.network.used() {
		t.Fatal("the nodes' packets bypass the links between continents")
	}
	return d
}

func (d *day) foundedOnV020() bool { return d.script.from == released.V020 }

func (d *day) runsV020() bool { return d.foundedOnV020() && d.bin != os.Getenv(dayNewBinaryEnv) }

// issueToken returns the name of that command in the binary that the cluster runs.
func (d *day) issueToken() string {
	if d.runsV020() {
		return "token"
	}
	return "issue-token"
}

// writePlan plans a cluster of d.voters on new addresses.
func (d *day) writePlan(cluster, more string) {
	d.t.Helper()
	d.dir, d.edges, d.addresses = filepath.Join(d.home, cluster), nil, map[string]string{}
	var err error
	d.port, err = provision.FreePorts(60)
	d.must(err)
	plan := "cluster: " + cluster + "\n" + more + dayOperators + "\nnodes:\n"
	for _, node := range d.voters {
		region := regionOf(node)
		if d.hasAreas() {
			region += ", area: " + dayAreaOf(region)
		}
		plan += fmt.Sprintf("  - {node: %s, region: %s, address: %q, listen: %q}\n", node, region, d.address(node), d.listenAddress(node))
	}
	d.must(os.WriteFile(filepath.Join(d.home, "plan.yaml"), []byte(plan), 0o600))
}

// configureVoters gives the voters of a new or restored cluster the day's settings and disks.
func (d *day) configureVoters() {
	settings := append([]string{dayCheckSetting}, d.addedSettings...)
	if d.script.acts.has("archive") {
		d.must(os.MkdirAll(d.archiveDir(), 0o700))
		settings = append(settings, fmt.Sprintf(dayAgeingSettings, d.archiveDir()))
	}
	for _, node := range d.voters {
		d.configure(node, settings...)
		d.mountDisk(node)
	}
	d.backupOf = filepath.Base(d.dir)
}

// startVoters starts a new or restored cluster. From then on, the CLI has a token that
// cannot touch wallets.
func (d *day) startVoters() {
	for _, node := range d.voters {
		d.startForwarder(node)
		d.start(node)
	}
	if d.hasAreas() {
		d.awaitGroups(func(voters []string) bool { return len(voters) == 3 }) // awaitHealthy checks which
	} else {
		d.awaitVoters(d.voters...)
	}
	d.initialToken = d.readFile().OperatorToken
	d.ok(d.run("cluster", d.issueToken(), "sre", "--role", "admin,auditor", "--into", filepath.Join(d.dir, "cluster.json")))
	actor := "admin:acme"
	if d.runsV020() {
		actor = "acme" // that release records an administrator without the prefix
	}
	d.expectAudit(actor + ": token issued")
	d.login()
	d.awaitHealthy()
}

func (d *day) addEdge() {
	d.addNode(dayEdge, "edge")
	d.edges = []string{dayEdge}
	d.awaitHealthy()
}

func (d *day) archiveDir() string { return filepath.Join(d.home, "archive") }

func (d *day) listenAddress(node string) string { return d.address(node + " listener") }

func (d *day) members() []string { return slices.Concat(d.voters, d.edges) }

func (d *day) startForwarder(node string) {
	d.t.Helper()
	if d.script.continents {
		d.network.add(node, d.listenAddress(node))
	}
	d.forwarders[node] = startDayForwarder(d.t, &d.network, d.address(node), d.listenAddress(node))
}

// addNode invites a node, starts it with the node.yaml that the join wrote, and waits
// until the cluster has admitted it.
func (d *day) addNode(node, role string, inviteFlags ...string) {
	d.t.Helper()
	d.mountDisk(node)
	d.startForwarder(node)
	d.ok(d.runAny("node", "join", d.invite(node, role, inviteFlags...), "--out", d.path(node), "--listen", d.listenAddress(node)))
	if role == "voter" {
		d.connectCasino(node)
	}
	d.start(node)
	d.await("the admission of "+node, func() error {
		var trust struct{ Invitations []struct{ Node string } }
		if d.ask(&trust, "cluster", "trust"); len(trust.Invitations) > 0 {
			return fmt.Errorf("pending invitations: %v", trust.Invitations)
		}
		return nil
	})
	d.login()
}

// login refreshes the members and CAs that the administrators know.
func (d *day) login() {
	d.t.Helper()
	d.ok(d.run("cluster", "login"))
	d.file = d.readFile()
	d.admin = d.reach()
}

func (d *day) stopNode(node string, signal syscall.Signal) {
	d.t.Helper()
	p := d.hand[node]
	delete(d.hand, node)
	p.end(d.t, signal)
	if signal == syscall.SIGTERM && p.code() != 0 {
		d.t.Fatalf("%s: node %s exited with code %d on SIGTERM", d.act, node, p.code())
	}
}

func (d *day) restartNode(node string, signal syscall.Signal, env ...string) {
	d.t.Helper()
	d.stopNode(node, signal)
	d.startNode(node, env...)
	d.awaitHealthy()
}

func (d *day) caller(node, token string) *client.NodeCaller {
	d.t.Helper()
	caller, err := d.admin.Node(node, token)
	d.must(err)
	return caller
}

func (d *day) statusOf(node string) (*edgereelv1.StatusResponse, error) {
	ctx, cancel := context.WithTimeout(d.ctx, 2*time.Second)
	defer cancel()
	return d.caller(node, d.file.OperatorToken).Status(ctx)
}

func (d *day) awaitStatus(node string) (status *edgereelv1.StatusResponse) {
	d.t.Helper()
	d.await("the status of "+node, func() (err error) {
		status, err = d.statusOf(node)
		return err
	})
	return status
}

// awaitHealthy waits until all members see each other, and every voter votes in all of its
// groups and has applied what any voter had applied when the wait began.
func (d *day) awaitHealthy() {
	d.t.Helper()
	targetSeq := map[uint32]uint64{} // shard 0 is the registry
	for _, node := range d.voters {
		for _, group := range raftGroups(d.awaitStatus(node)) {
			targetSeq[group.GetShard()] = max(targetSeq[group.GetShard()], group.GetShardSeq())
		}
	}
	voters := d.votersByGroup()
	for _, node := range d.members() {
		d.await(node+" to be healthy", func() error { return d.checkHealth(node, voters, targetSeq) })
	}
}

func (d *day) checkHealth(node string, voters map[uint32][]string, targetSeq map[uint32]uint64) error {
	status, err := d.statusOf(node)
	if err != nil {
		return err
	}
	for _, member := range d.members() {
		if !slices.ContainsFunc(status.GetMembers(), func(m *edgereelv1.Member) bool { return m.GetNode() == member && m.GetState() == "alive" }) {
			return fmt.Errorf("%s is not alive in %v", member, status.GetMembers())
		}
	}
	if node == dayEdge {
		return nil
	}
	shards := 0
	for group := range voters {
		if group != 0 && slices.Contains(voters[group], node) {
			shards++
		}
	}
	if len(status.GetShards()) != shards {
		return fmt.Errorf("it has %d shards, want %d", len(status.GetShards()), shards)
	}
	for _, group := range raftGroups(status) {
		sameVoters := slices.Equal(slices.Sorted(slices.Values(group.GetVoters())), slices.Sorted(slices.Values(voters[group.GetShard()])))
		if want := targetSeq[group.GetShard()]; !sameVoters || group.GetLeader() == "" || group.GetTrouble() != "" || len(group.GetMissing()) > 0 || group.GetShardSeq() < want {
			return fmt.Errorf("got {%v}, want voters %v at sequence %d", group, voters[group.GetShard()], want)
		}
	}
	for _, module := range status.GetModules() {
		if !module.GetLoaded() || module.GetTrouble() != "" {
			return fmt.Errorf("module {%v}", module)
		}
	}
	return nil
}

// raftGroups returns a node's shards, followed by the registry as shard 0.
func raftGroups(status *edgereelv1.StatusResponse) []*edgereelv1.ShardStatus {
	r := status.GetRegistry()
	return append(slices.Clone(status.GetShards()), &edgereelv1.ShardStatus{Leader: r.GetLeader(), Voters: r.GetVoters(), ShardSeq: r.GetRegistrySeq()})
}

func (d *day) glob(elements ...string) []string {
	d.t.Helper()
	paths, err := filepath.Glob(filepath.Join(elements...))
	d.must(err)
	return paths
}
