package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/internal/cluster/voters"
	"github.com/edgereel/edgereel/internal/util/wait"
	"github.com/edgereel/edgereel/node/config"
)

// stepEvery is the pause between two steps of a membership change.
const stepEvery = 500 * time.Millisecond

// progressStatusTimeout limits a status request whose result is needed only for a
// progress message.
const progressStatusTimeout = time.Second

// changeFlags are the flags of every command that adds or removes voters.
type changeFlags struct {
	reachFlags
	Within time.Duration `help:"Timeout. Completed steps are kept; run the command again to continue." default:"30m" placeholder:"DURATION"`
}

// membersReport is the --json output of cluster join and cluster decommission.
type membersReport struct {
	Schema int    `json:"schema"`
	Node   string `json:"node"`
	// Replaced is the node that the new node replaced, or empty.
	Replaced string         `json:"replaced"`
	Groups   []votersReport `json:"groups"`
}

// votersReport lists the voters of a Raft group after the change. Shard 0 is the
// release registry.
type votersReport struct {
	Shard  uint32   `json:"shard"`
	Voters []string `json:"voters"`
}

func (r *membersReport) print(out io.Writer, done string) error {
	for _, g := range r.Groups {
		note := ""
		if len(g.Voters) < 3 {
			note = ": one more failure would cost it its quorum, so join another node"
		}
		if _, err := fmt.Fprintf(out, "%s %s %s; its voters are %s%s\n", r.Node, done, groupName(g.Shard), strings.Join(g.Voters, ", "), note); err != nil {
			return fmt.Errorf("print the result: %w", err)
		}
	}
	return nil
}

func groupName(shard uint32) string {
	if shard == 0 {
		return "the release registry"
	}
	return fmt.Sprintf("shard %d", shard)
}

// changer sends administrative requests to any node that can serve them.
type changer struct {
	file *clusterfile.File
	c    *client.Client
	err  io.Writer
	said string
	// silent lists the nodes that did not respond to, or could not serve, the last
	// request.
	silent []string
}

// status fetches the status of all nodes in the cluster file.
func (h *changer) status(ctx context.Context) (*statusReport, error) {
	status, err := askAll(ctx, h.file, h.c)
	if err == nil {
		h.silent = slices.Clone(status.Unreachable)
	}
	return status, err
}

// nodes returns the node names with the unresponsive nodes last. Otherwise a dead node
// would delay every step by a full call timeout.
func (h *changer) nodes() (names []string) {
	for _, n := range h.file.Nodes {
		if !slices.Contains(h.silent, n.Node) {
			names = append(names, n.Node)
		}
	}
	return append(names, h.silent...)
}

// tell prints a progress message, unless it equals the previous one.
func (h *changer) tell(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); text != h.said {
		h.said = text
		fmt.Fprintln(h.err, text)
	}
}

// step tries a request on each node in turn. It stops when the request succeeds or
// fails with a non-retryable error.
func (h *changer) step(ctx context.Context, do func(n *client.NodeCaller) error) error {
	var last error
	for _, node := range h.nodes() {
		caller, err := h.c.Node(node, h.file.OperatorToken)
		if err == nil {
			err = do(caller)
		}
		var call *client.Error
		switch {
		case err == nil:
			return nil
		case errors.As(err, &call) && call.Effect == client.NotApplied && call.Code != client.CodeNoNode:
			return err
		}
		if ctx.Err() != nil {
			return errors.Join(err, ctx.Err())
		}
		// If the node did not respond or cannot serve the request, move it to the end
		// of the order for later requests. Also prefer the previous node's error, if
		// there is one, because it is likely to be more informative.
		if code := client.CodeOf(err); code == client.CodeNoAnswer || code == "not_here" {
			h.silent = append(slices.DeleteFunc(h.silent, func(name string) bool { return name == node }), node)
			err = cmp.Or(last, err)
		}
		last = err
	}
	return &retry{last}
}

// retry is the error of a step that failed on every node and can be retried.
type retry struct{ err error }

func (r *retry) Error() string { return r.err.Error() }
func (r *retry) Unwrap() error { return r.err }

// timedOut is the error of a wait that ran out of time. last is the last step's error, or nil.
type timedOut struct{ last error }

func (t *timedOut) Error() string {
	const text = "timed out; run the command again to continue"
	if t.last == nil {
		return text
	}
	return text + ": " + t.last.Error()
}

func (t *timedOut) Unwrap() error { return errors.Join(t.last, context.DeadlineExceeded) }

// until calls h.step repeatedly. It stops when the callback reports completion, a
// non-retryable error occurs, or ctx expires.
func (h *changer) until(ctx context.Context, do func(n *client.NodeCaller) (done bool, err error)) error {
	for {
		done := false
		err := h.step(ctx, func(n *client.NodeCaller) (err error) {
			done, err = do(n)
			return err
		})
		if done && err == nil {
			return nil
		}
		if err := h.pause(ctx, err); err != nil {
			return err
		}
	}
}

// pause waits before an unfinished step is repeated. It returns an error if the step's error
// cannot be retried or ctx expires.
func (h *changer) pause(ctx context.Context, err error) error {
	var again *retry
	switch {
	case errors.Is(err, voters.ErrCatchingUp):
		err = nil // AddVoter has printed the progress
	case errors.As(err, &again):
		hint := ""
		if call, ok := errors.AsType[*client.Error](err); ok && call.Code == "not_activated" { // waiting alone may never help
			hint = "\n  " + call.Hint
		}
		h.tell("waiting: %v%s", err, hint)
	case err != nil:
		return err
	}
	if !wait.For(ctx, stepEvery) {
		return &timedOut{err}
	}
	return nil
}

// voters returns a voters.Changer that sends membership changes to this cluster and
// retries them until ctx expires.
func (h *changer) voters() voters.Changer { return voters.Changer{Cluster: h, Retry: h.pause} }

// AddVoter implements [voters.Cluster], and prints the progress of a node that is catching up.
func (h *changer) AddVoter(ctx context.Context, req *edgereelv1.AddVoterRequest) (res *edgereelv1.AddVoterResponse, err error) {
	err = h.step(ctx, func(n *client.NodeCaller) (err error) {
		res, err = n.AddVoter(ctx, req.GetShard(), req.GetNode())
		return err
	})
	if err == nil && !res.GetVoter() {
		h.tell("%s: %s has replicated %d of %d entries", groupName(req.GetShard()), req.GetNode(), res.GetAckedIndex(), res.GetLastIndex())
	}
	return res, err
}

// RemoveVoter implements [voters.Cluster].
func (h *changer) RemoveVoter(ctx context.Context, req *edgereelv1.RemoveVoterRequest) (*edgereelv1.RemoveVoterResponse, error) {
	res := &edgereelv1.RemoveVoterResponse{}
	return res, h.step(ctx, func(n *client.NodeCaller) (err error) {
		res.Voters, err = n.RemoveVoter(ctx, req.GetShard(), req.GetNode())
		return err
	})
}

// expelFromOthers removes the node from the Raft groups in which it is not a voter. An
// abandoned join can leave it there as a non-voter. The cluster status does not list
// non-voters, so every such group is tried. A group that does not respond causes a
// warning, not an error.
func (h *changer) expelFromOthers(ctx context.Context, status *statusReport, node string) {
	votes := status.groupsOf(node)
	for _, group := range append([]shardReport{{Leader: status.Registry.Leader}}, status.Shards...) {
		if slices.Contains(votes, group.Shard) {
			continue
		}
		err := errors.New("it has no leader")
		if group.Leader != "" {
			err = h.voters().RemoveNonVoter(ctx, group.Shard, node)
		}
		if err != nil {
			h.tell("could not ask %s whether %s is a non-voting member: %v", groupName(group.Shard), node, err)
		}
	}
}

// drain prints which Raft groups the node leads and asks it to transfer their
// leadership.
func (h *changer) drain(ctx context.Context, node string) error {
	glance, cancel := context.WithTimeout(ctx, progressStatusTimeout)
	status, err := h.status(glance)
	cancel()
	if err != nil {
		h.tell("waiting for %s to transfer leadership; no node has reported which groups it leads", node)
	} else if led := status.ledBy(node); len(led) > 0 {
		h.tell("waiting for %s to transfer leadership of %s", node, strings.Join(led, ", "))
	} else {
		h.tell("waiting for %s to stop accepting new players; it is not known to lead any group", node)
	}
	return h.step(ctx, func(n *client.NodeCaller) error { return n.Drain(ctx, node) })
}

// begin connects to the cluster. The returned function closes the connection.
func (r reachFlags) begin(ctx context.Context, std *streams) (*changer, func(), error) {
	file, c, err := r.openAsOperator(ctx)
	if err != nil {
		return nil, nil, err
	}
	return &changer{file: file, c: c, err: std.err}, func() { closeClient(c) }, nil
}

// groupsOf returns the Raft groups in which the node votes. The release registry is
// group 0.
func (r *statusReport) groupsOf(node string) (groups []uint32) {
	for _, s := range r.Shards {
		if slices.Contains(s.Voters, node) {
			groups = append(groups, s.Shard)
		}
	}
	if slices.Contains(r.Registry.Voters, node) {
		groups = append(groups, 0)
	}
	return groups
}

// ledBy returns the names of the Raft groups that the node leads.
func (r *statusReport) ledBy(node string) (names []string) {
	for _, s := range r.Shards {
		if s.Leader == node {
			names = append(names, groupName(s.Shard))
		}
	}
	if r.Registry.Leader == node {
		names = append(names, groupName(0))
	}
	return names
}

func (r *statusReport) alive(node string) bool {
	return slices.ContainsFunc(r.Members, func(m memberReport) bool { return m.Node == node && m.State == "alive" })
}

// clusterDecommission is `edgereel cluster decommission`.
type clusterDecommission struct {
	changeFlags
	Node string `arg:"" help:"Node to remove." placeholder:"NODE"`
}

// Help is shown by --help.
func (*clusterDecommission) Help() string {
	return `Removes a node from every shard and from the release registry, one Raft group at a
time. If the node leads a group, leadership is transferred first. The other nodes
discard their metadata about it, so its name can be reused with an empty disk. The
removal is rejected if too few of the remaining voters are up to form a quorum. It
waits while the node is running and has the only copy of a journal segment.

The node does not have to be running, so this also works after a lost disk or an
abandoned join. If a group in which the node does not vote has no leader, the
command prints a warning and continues. One replica of each shard must respond.

Exit codes: 0 removed, 1 rejected or timed out (run it again), 2 usage.

Examples:
  edgereel cluster decommission eu-west-2
  edgereel cluster decommission eu-west-2 --json | jq '.groups[] | {shard, voters}'`
}

// Run removes the node from all Raft groups.
func (d *clusterDecommission) Run(ctx context.Context, std *streams) error {
	h, done, err := d.begin(ctx, std)
	if err != nil {
		return err
	}
	defer done()
	ctx, cancel := context.WithTimeout(ctx, d.Within)
	defer cancel()
	return d.remove(ctx, std, h)
}

func (d *clusterDecommission) remove(ctx context.Context, std *streams, h *changer) error {
	status, err := h.status(ctx)
	if err == nil {
		err = status.checkComplete()
	}
	if err != nil {
		return err
	}
	report := &membersReport{Schema: 1, Node: d.Node, Groups: []votersReport{}}
	h.warnOfGaps(status, d.Node)
	groups := status.groupsOf(d.Node)
	for _, shard := range groups {
		voters, err := h.voters().Remove(ctx, shard, d.Node)
		if err != nil {
			return fmt.Errorf("remove %s from %s: %w", d.Node, groupName(shard), err)
		}
		report.Groups = append(report.Groups, votersReport{shard, notNil(voters)})
	}
	h.expelFromOthers(ctx, status, d.Node)
	if d.JSON {
		return printJSON(std.out, report)
	}
	if len(groups) == 0 {
		_, err := fmt.Fprintf(std.out, "%s is not a voter in any group\n", d.Node)
		return err
	}
	if err := report.print(std.out, "left"); err != nil {
		return err
	}
	_, err = fmt.Fprintf(std.out, "%s can be stopped; empty its data directory before it joins again\n", d.Node)
	return err
}

// clusterDrain is `edgereel cluster drain`.
type clusterDrain struct {
	reachFlags
	Node string `arg:"" help:"Node to drain." placeholder:"NODE"`
}

// drainReport is the --json output of cluster drain.
type drainReport struct {
	Schema int    `json:"schema"`
	Node   string `json:"node"`
}

// Help is shown by --help.
func (*clusterDrain) Help() string {
	return `Prepares a node for shutdown, so that stopping it causes no election. The node
transfers all its leaderships, accepts no new ones, and asks the other nodes to send
it no new players. It continues to vote and to forward requests. It stays drained
until it is restarted.

Exit codes: 0 drained, 1 the node may still lead a group (run it again), 2 usage.

Example:
  edgereel cluster drain eu-west-2 && systemctl stop edgereel`
}

// Run drains the node.
func (d *clusterDrain) Run(ctx context.Context, std *streams) error {
	h, done, err := d.begin(ctx, std)
	if err != nil {
		return err
	}
	defer done()
	if err := h.drain(ctx, d.Node); err != nil {
		return fmt.Errorf("drain %s: %w", d.Node, err)
	}
	if d.JSON {
		return printJSON(std.out, &drainReport{1, d.Node})
	}
	_, err = fmt.Fprintf(std.out, "%s is drained and can be stopped: it leads no group and accepts no new players\n", d.Node)
	return err
}

// clusterJoin is `edgereel cluster join`.
type clusterJoin struct {
	changeFlags
	Config  string   `help:"Configuration file of the joining node, on this machine." required:"" placeholder:"FILE" type:"path"`
	Shards  []uint32 `help:"Shards to join (default: all shards in the configuration)." placeholder:"SHARD"`
	Replace string   `help:"Remove this node from each shard once the new node votes there." placeholder:"NODE"`

	// placed is the recorded placement, or nil.
	placed *edgereelv1.Placement
}

// Help is shown by --help.
func (*clusterJoin) Help() string {
	return `Run this command on the new node's host. It sets "join: true" on the shards in the
node's configuration, so that the node opens them empty instead of bootstrapping
them. It then waits for you to start the node, and adds the node to one shard at a
time. The node becomes a voter once it has caught up with the log. If the command is
interrupted, run it again to continue.

The node needs a certificate, the cluster's keys, an empty data directory, and a
configuration like that of the other nodes with its own name and addresses. It
announces its address to the other nodes itself. To reuse the name of an earlier
voter, decommission that voter first.

After the first cluster rebalance, the default is to join only the shards of the
replaced node, or else those that have lost a voter.

Exit codes: 0 the node is a voter, 1 rejected or timed out (run it again), 2 usage.

Examples:
  edgereel cluster join --config /etc/edgereel/eu-west-3.yaml
  edgereel cluster join --config node.yaml --shards 1,2 --replace us-east-1`
}

// Run adds the node as a voter.
func (j *clusterJoin) Run(ctx context.Context, std *streams) error {
	h, done, err := j.begin(ctx, std)
	if err != nil {
		return err
	}
	defer done()
	ctx, cancel := context.WithTimeout(ctx, j.Within)
	defer cancel()
	status, err := h.status(ctx)
	if err != nil {
		return err
	}
	h.warnOfGaps(status, j.Replace)
	if j.placed, err = h.recordedPlacement(ctx); err != nil {
		return err
	}
	node, groups, err := j.mark(status)
	if err != nil {
		return err
	}
	noteChange(ctx)
	if err := j.await(ctx, h, node); err != nil {
		return err
	}
	report := &membersReport{Schema: 1, Node: node, Replaced: j.Replace, Groups: []votersReport{}}
	for _, shard := range groups {
		voters, err := h.voters().Add(ctx, shard, node, j.Replace)
		if err != nil {
			return fmt.Errorf("add %s as a voter to %s: %w", node, groupName(shard), err)
		}
		report.Groups = append(report.Groups, votersReport{shard, notNil(voters)})
	}
	if j.JSON {
		return printJSON(std.out, report)
	}
	return report.print(std.out, "votes in")
}

// mark sets "join: true" in the node's configuration and returns the Raft groups to
// join. The release registry is among them if the configuration lists the node as a
// registry voter, or if the node replaces a registry voter.
func (j *clusterJoin) mark(status *statusReport) (node string, groups []uint32, err error) {
	before, err := config.Read(j.Config)
	if err != nil {
		return "", nil, err
	}
	node = before.Node
	if before.Cluster != status.Cluster {
		return "", nil, fmt.Errorf("%s is for cluster %q, but the nodes belong to cluster %q", j.Config, before.Cluster, status.Cluster)
	}
	// Check that the configuration lists every running shard. Extra shards in the
	// configuration are allowed, because the cluster status omits a shard if none of
	// its voters responded.
	for _, s := range status.Shards {
		// Ignore a shard that never ran. A node reports such a shard if its own
		// configuration lists it by mistake.
		ran := s.Leader != "" || s.ShardSeq > 0
		if ran && j.placed == nil && !slices.ContainsFunc(before.Shards, func(listed config.Shard) bool { return listed.ID == s.Shard }) {
			return "", nil, fmt.Errorf("%s lacks shard %d: copy the list of shards from a running node", j.Config, s.Shard)
		}
	}
	// Also count an unreachable node as down, because gossip takes a few seconds to
	// notice that a node has exited.
	ended := !status.alive(node) || slices.Contains(status.Unreachable, node)
	if votes := status.groupsOf(node); len(votes) > 0 && ended {
		return "", nil, fmt.Errorf("%s still votes (%s) but is down: start it with its existing data, or run `edgereel cluster decommission %s` first",
			node, groupName(votes[0]), node)
	}
	if j.placed != nil {
		if err := status.checkComplete(); err != nil { // the check above may have missed a vote
			return "", nil, err
		}
		if groups, err = j.placedGroups(node); err == nil {
			_, err = config.Join(j.Config, nil, true)
		}
		return node, groups, err
	}
	registry := slices.Contains(before.Registry.Voters, node) || slices.Contains(status.Registry.Voters, j.Replace)
	after, err := config.Join(j.Config, j.Shards, registry)
	if err != nil {
		return "", nil, err
	}
	for _, s := range after.Shards {
		if len(j.Shards) == 0 || slices.Contains(j.Shards, s.ID) {
			groups = append(groups, s.ID)
		}
	}
	if registry {
		groups = append(groups, 0)
	}
	return node, groups, nil
}

// await waits until the cluster reports the node as alive.
func (j *clusterJoin) await(ctx context.Context, h *changer, node string) error {
	for {
		status, err := h.status(ctx)
		if err == nil && status.alive(node) {
			return nil
		}
		h.tell("start the node now: edgereel node --config %s", j.Config)
		if !wait.For(ctx, stepEvery) {
			return fmt.Errorf("%s was not started; run the command again to continue: %w", node, context.DeadlineExceeded)
		}
	}
}
