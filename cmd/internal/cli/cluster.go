package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/admin"
)

// clusterGroup is `edgereel cluster`.
type clusterGroup struct {
	Login clusterLogin `cmd:"" group:"Access:" help:"Sign in to a running cluster with a token."`
	Use   clusterUse   `cmd:"" group:"Access:" help:"List your clusters and select the default."`
	Env   clusterEnv   `cmd:"" group:"Access:" help:"Print shell variables for curl and scripts."`

	Throttled clusterBlocks `cmd:"" rare:"" help:"List or lift the timed blocks of abusive clients."`

	Status       clusterStatus       `cmd:"" group:"Members and upgrades:" help:"Show members, voters, versions, leaders and lag."`
	Invite       clusterInvite       `cmd:"" group:"Members and upgrades:" help:"Create a join token for a new or rebuilt node."`
	Join         clusterJoin         `cmd:"" rare:"" help:"Add a manually configured node as a voter."`
	Rebalance    clusterRebalance    `cmd:"" group:"Members and upgrades:" help:"Spread shards over the voters, or drain voters."`
	Drain        clusterDrain        `cmd:"" group:"Members and upgrades:" help:"Move leadership off a node before stopping it."`
	Decommission clusterDecommission `cmd:"" group:"Members and upgrades:" help:"Remove a node from all Raft groups."`
	Upgrade      clusterUpgrade      `cmd:"" group:"Members and upgrades:" help:"Upgrade or roll back the nodes one at a time."`
	Activate     clusterActivate     `cmd:"" group:"Members and upgrades:" help:"Finalize an upgrade. This prevents rollback."`

	Trust      clusterTrust  `cmd:"" group:"Keys and tokens:" help:"Show certificates, keys, invitations and their history."`
	IssueToken clusterToken  `cmd:"" group:"Keys and tokens:" help:"Issue a token for an operator, auditor, admin or studio."`
	Tokens     clusterTokens `cmd:"" group:"Keys and tokens:" help:"List the tokens that the cluster has issued."`
	Rotate     clusterRotate `cmd:"" group:"Keys and tokens:" help:"Replace the CA or a key while the cluster runs."`
	Revoke     clusterRevoke `cmd:"" group:"Keys and tokens:" help:"Revoke a node, a holder's tokens or a token key."`

	Approvals clusterApprovals `cmd:"" group:"Keys and tokens:" help:"Require two people's tokens for dual approval."`
	AuditLog  clusterAuditLog  `cmd:"" group:"Keys and tokens:" help:"List administrative actions and who took them."`

	Init          clusterInit          `cmd:"" group:"Installation and recovery:" help:"Create the keys and configuration of a new cluster."`
	Certificate   clusterCertificate   `cmd:"" rare:"" help:"Issue a node certificate from the CA's files."`
	SeedKey       clusterSeedKey       `cmd:"" rare:"" help:"Add a seed key to the key files."`
	ConfirmClocks clusterConfirmClocks `cmd:"" rare:"" help:"Accept the nodes' time after a clock jump."`
	KeepCopy      clusterKeepCopy      `cmd:"" rare:"" help:"Choose the right replica after a divergence."`
	Recover       clusterRecover       `cmd:"" group:"Installation and recovery:" help:"Rebuild a cluster that has lost its quorum."`
}

type clusterStatus struct{ reachFlags }

func (*clusterStatus) Help() string {
	return `Queries every member of the cluster, including nodes that the cluster file lacks,
and lists those that do not respond. VOTES shows the shards in which a node votes,
and "registry" if it votes in the release registry. A drained node is "draining"
until it is restarted.

LED/S and APPLIED/S are the ledger operations per second in the shards that a node
leads, and in all of its replicas. A running rebalance is shown below the tables.
With --json, each node also has the digests of its binary and settings.

The line "safe to lose now" lists the voters and regions of which any one may stop.
Read it before you stop a voter. With areas, a table says which are cut off, whose
backup is behind, and which shards and brands the loss of each would stop.

Examples:
  edgereel cluster status
  edgereel cluster status --json | jq -r '.shards[] | "\(.shard) \(.leader)"'`
}

// statusReport is the --json output of cluster status.
type statusReport struct {
	Schema      int            `json:"schema"`
	Cluster     string         `json:"cluster"`
	Members     []memberReport `json:"members"` // as reported by the first responding node; with areas, by each member itself if it responded
	Shards      []shardReport  `json:"shards"`  // as reported by the node with the highest term
	Registry    registryReport `json:"registry"`
	Nodes       []nodeReport   `json:"nodes"`       // the nodes that responded
	Unreachable []string       `json:"unreachable"` // the nodes that did not respond
	// Health says which voters are unhealthy, and which voter or region may fail now.
	Health admin.Health `json:"health"`
	// Areas is absent in a cluster without areas.
	Areas []areaReport `json:"areas,omitempty"`
	// UnseenShards lists the shards of which no replica responded.
	UnseenShards []uint32 `json:"unseen_shards,omitempty"`
	// Rebalance is absent unless shards are being moved.
	Rebalance *movingReport `json:"rebalance,omitempty"`
}

// registryReport is the state of the release registry on the most up-to-date node.
type registryReport struct {
	Leader      string   `json:"leader"` // empty if there is no leader
	RegistrySeq uint64   `json:"registry_seq"`
	Voters      []string `json:"voters"`
}

type memberReport struct {
	Node        string   `json:"node"`
	Region      string   `json:"region"`
	Area        string   `json:"area,omitempty"`
	Roles       []string `json:"roles"`
	State       string   `json:"state"` // alive, suspect, dead or left
	API         string   `json:"api"`   // the address for clients
	Mesh        string   `json:"mesh"`  // the address for other nodes
	Leads       []uint32 `json:"leads"` // the shards that it leads
	LoadPercent uint32   `json:"load_percent"`
	Votes       []uint32 `json:"votes"`              // the shards in which it votes; 0 is the release registry
	Version     string   `json:"version"`            // empty if it is not known
	Draining    *bool    `json:"draining,omitempty"` // whether it is running and drained
	// mayVoteUnseen means that Votes may lack shards of which no replica responded.
	mayVoteUnseen bool
}

// shardReport is the state of a shard on its most up-to-date replica.
type shardReport struct {
	Shard      uint32   `json:"shard"`
	HomeRegion string   `json:"home_region"`
	Leader     string   `json:"leader"` // empty if there is no leader
	Term       uint64   `json:"term"`
	ShardSeq   uint64   `json:"shard_seq"`
	Voters     []string `json:"voters"`
	// Load is absent unless the leader has reported it.
	Load *loadReport `json:"load,omitempty"`
}

// nodeReport is one node's own status.
type nodeReport struct {
	Node    string      `json:"node"`
	Region  string      `json:"region"`
	Version string      `json:"version"`
	Lag     []lagReport `json:"lag"`
	// RegistrySeq is the last registry sequence that the node knows. Modules lists the
	// game modules that it has loaded or failed to load.
	RegistrySeq uint64         `json:"registry_seq"`
	Modules     []moduleReport `json:"modules"`
	// Gaps lists the old operations that the node cannot read.
	Gaps []gapReport `json:"gaps,omitempty"`
	// Digests is absent on a node that has just started.
	Digests *digestsReport `json:"digests,omitempty"`
}

// digestsReport identifies what a node runs.
type digestsReport struct {
	Binary       string `json:"binary"`   // the SHA-256 of the executable; empty if the node cannot read it
	Settings     string `json:"settings"` // a SHA-256 that covers node.yaml and its overrides
	MeasuredAtMS int64  `json:"measured_at_ms"`
}

// moduleReport is the state of one game module on one node.
type moduleReport struct {
	Digest   string `json:"digest"`
	Loaded   bool   `json:"loaded"`
	Trouble  string `json:"trouble"`        // the problem with the module; empty if there is none
	Verified int64  `json:"verified_at_ms"` // 0 if the module is not loaded
}

type lagReport struct {
	Shard        uint32 `json:"shard"`
	AppliedIndex uint64 `json:"applied_index"`
	LastIndex    uint64 `json:"last_index"`
	Lag          uint64 `json:"lag"` // the number of entries by which the replica is behind
	// Trouble is the problem that keeps this replica from working, or empty.
	Trouble string `json:"trouble"`
	// Load is absent for a brand's auditor, or if the node has just opened the replica.
	Load *loadReport `json:"load,omitempty"`
}

// Run prints the cluster's status.
func (s *clusterStatus) Run(ctx context.Context, std *streams) error {
	cluster, err := s.connect(ctx, admin.Options{Scope: admin.AllNodes, Progress: std.err})
	if err != nil {
		return err
	}
	defer cluster.Close()
	report, err := newStatusReport(cluster.Nodes)
	if err != nil {
		return err
	}
	report.Rebalance, report.Areas = readMoving(ctx, cluster), readAreas(ctx, cluster)
	if s.JSON {
		return printJSON(std.out, report)
	}
	return report.print(std.out)
}

// newStatusReport combines the nodes' status responses. It fails if no node responded.
func newStatusReport(nodes []admin.Node) (*statusReport, error) {
	if err := admin.Responded(nodes); err != nil {
		return nil, err
	}
	report := &statusReport{
		Schema: 1, Members: []memberReport{}, Shards: []shardReport{}, Nodes: []nodeReport{}, Unreachable: []string{},
	}
	var view admin.View
	for _, n := range nodes {
		if n.Err != nil {
			report.Unreachable = append(report.Unreachable, n.Name)
			continue
		}
		view = append(view, n.Status)
		report.add(n.Status)
	}
	report.completeShards(view)
	report.addHealth(view)
	registry := view.Registry()
	report.Registry = registryReport{Leader: registry.GetLeader(), RegistrySeq: registry.GetRegistrySeq(), Voters: notNil(registry.GetVoters())}
	for _, m := range view.Members() {
		report.addMember(view, m)
	}
	return report, nil
}

// addMember adds a member. r.Shards and r.Registry must already be filled in.
func (r *statusReport) addMember(view admin.View, x *edgereelv1.Member) {
	m := memberReport{
		Node: x.GetNode(), Region: x.GetRegion(), Area: x.GetArea(), Roles: notNil(x.GetRoles()), State: x.GetState(), API: x.GetApiAddress(),
		Mesh: x.GetMeshAddress(), Leads: notNil(x.GetLeads()), LoadPercent: x.GetLoadPercent(), Votes: []uint32{}, Version: x.GetVersion(),
		mayVoteUnseen: view.MayVoteUnseen(x.GetNode()),
	}
	for _, s := range r.Shards {
		if slices.Contains(s.Voters, m.Node) {
			m.Votes = append(m.Votes, s.Shard)
		}
	}
	if slices.Contains(r.Registry.Voters, m.Node) {
		m.Votes = append(m.Votes, 0)
	}
	for _, n := range r.Nodes {
		if n.Node == m.Node {
			m.Version = n.Version
		}
	}
	if draining, known := view.Draining(m.Node); known {
		m.Draining = &draining
	}
	r.Members = append(r.Members, m)
}

// add merges one node's status into the report. For each shard, the report keeps the
// status with the highest Raft term.
func (r *statusReport) add(m *edgereelv1.StatusResponse) {
	r.Cluster = m.GetCluster()
	known := m.GetRegistry()
	node := nodeReport{
		Node: m.GetNode(), Region: m.GetRegion(), Version: m.GetVersion(), Lag: []lagReport{}, RegistrySeq: known.GetRegistrySeq(), Modules: []moduleReport{},
	}
	if d := m.GetDigests(); d != nil {
		node.Digests = &digestsReport{d.GetBinary(), d.GetSettings(), d.GetMeasuredAtMs()}
	}
	for _, x := range m.GetModules() {
		node.Modules = append(node.Modules, moduleReport{x.GetDigest(), x.GetLoaded(), x.GetTrouble(), x.GetVerifiedAtMs()})
	}
	for _, x := range m.GetShards() {
		node.Lag = append(node.Lag, lagReport{x.GetShard(), x.GetAppliedIndex(), x.GetLastIndex(), x.GetLag(), x.GetTrouble(), newLoadReport(x.GetLoad())})
		node.Gaps = append(node.Gaps, gapsOf(x)...)
		r.addShard(shardReport{x.GetShard(), x.GetHomeRegion(), x.GetLeader(), x.GetTerm(), x.GetShardSeq(), notNil(x.GetVoters()), nil})
	}
	r.Nodes = append(r.Nodes, node)
}

func (r *statusReport) addShard(seen shardReport) {
	for i := range r.Shards {
		if r.Shards[i].Shard != seen.Shard {
			continue
		}
		if seen.Term > r.Shards[i].Term || seen.Term == r.Shards[i].Term && seen.ShardSeq > r.Shards[i].ShardSeq {
			r.Shards[i] = seen
		}
		return
	}
	r.Shards = append(r.Shards, seen)
}

// notNil makes an empty list print as [] and not as null.
func notNil[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

// state returns the text of the STATE column in the member table.
func (m memberReport) state() string {
	if m.Draining != nil && *m.Draining {
		return m.State + ", draining"
	}
	return m.State
}

// votes returns the text of the VOTES column: the Raft groups in which the member
// votes.
func (m memberReport) votes() string {
	text := shardList(slices.DeleteFunc(slices.Clone(m.Votes), func(shard uint32) bool { return shard == 0 }), ",")
	if slices.Contains(m.Votes, 0) {
		text = strings.TrimPrefix(text+",registry", ",")
	}
	if m.mayVoteUnseen {
		text = strings.TrimPrefix(text+",unknown", ",")
	}
	return cmp.Or(text, "none")
}

func (r *statusReport) print(out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "cluster %s\n\nNODE\tREGION\tSTATE\tLEADS\tAPI\tVOTES\tVERSION\tLED/S\tAPPLIED/S\n", r.Cluster)
	for _, m := range r.Members {
		state := m.state()
		if m.State == "alive" && r.isCutOff(m.Area) {
			state += ", cut off"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n", m.Node, inArea(m.Region, m.Area), state, shardList(m.Leads, " "), m.API, m.votes(), cmp.Or(m.Version, "unknown"), r.loadColumns(m.Node))
	}
	fmt.Fprintln(table, "\nSHARD\tHOME\tLEADER\tTERM\tSEQUENCE\tLAG\tVOTERS\tOPS/S\tWALLETS\tJOURNAL")
	for _, s := range r.Shards {
		fmt.Fprintf(table, "%d\t%s\t%s\t%d\t%d\t%s\t%s\t%s\n", s.Shard, s.HomeRegion, s.Leader, s.Term, s.ShardSeq, r.lag(s.Shard), strings.Join(s.Voters, ","), s.Load.columns())
	}
	r.printAreas(table)
	leader := cmp.Or(r.Registry.Leader, "none")
	fmt.Fprintf(table, "\nrelease registry: leader %s, sequence %d\n", leader, r.Registry.RegistrySeq)
	fmt.Fprintln(table, r.Health.CanLose())
	for _, u := range r.Health.Unhealthy {
		fmt.Fprintln(table, u)
	}
	if r.Rebalance != nil {
		r.Rebalance.printTo(table)
	}
	for _, shard := range r.UnseenShards {
		fmt.Fprintf(table, "shard %d: no replica responded\n", shard)
	}
	for _, n := range r.Nodes {
		if strings.HasSuffix(n.Version, faultsMark) {
			fmt.Fprintf(table, "%s runs a test build that accepts injected faults (%s)\n", n.Node, n.Version)
		}
		for _, l := range n.Lag {
			if l.Trouble != "" {
				fmt.Fprintf(table, "shard %d on %s %s\n", l.Shard, n.Node, l.Trouble)
			}
		}
		for _, m := range n.Modules {
			if m.Trouble != "" {
				fmt.Fprintf(table, "module %.12s on %s: %s\n", m.Digest, n.Node, strings.ReplaceAll(m.Trouble, "\n", "; "))
			}
		}
	}
	r.printGaps(table)
	if len(r.Unreachable) > 0 {
		fmt.Fprintf(table, "\nnot reached: %s\n", strings.Join(r.Unreachable, ", "))
	}
	return table.Flush()
}

// faultsMark is the version suffix of a binary built with the "faults" tag.
const faultsMark = "+faults"
