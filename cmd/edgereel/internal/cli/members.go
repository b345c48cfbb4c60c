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

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/config"
)

// stepEvery is the pause between two steps of a change of members.
const stepEvery = 500 * time.Millisecond

// asideLimit bounds a step that a command can do without.
const asideLimit = 5 * time.Second

// glanceLimit bounds a status that only a message needs.
const glanceLimit = time.Second

// changeFlags are those of every verb that changes who votes.
type changeFlags struct {
	reachFlags
	Within time.Duration `help:"Give up after this time; what was done stays done, and repeating goes on from there." default:"30m" placeholder:"DURATION"`
}

// membersReport is --json of join and decommission.
type membersReport struct {
	Schema int    `json:"schema"`
	Node   string `json:"node"`
	// Replaced is the node that was taken out for it, "" for none.
	Replaced string         `json:"replaced"`
	Groups   []votersReport `json:"groups"`
}

// votersReport is who votes in a group after a change. Shard 0 is the registry
// of releases.
type votersReport struct {
	Shard  uint32   `json:"shard"`
	Voters []string `json:"voters"`
}

func (r *membersReport) print(out io.Writer, done string) error {
	for _, g := range r.Groups {
		note := ""
		if len(g.Voters) < 3 {
			note = ": it stops at the next loss, join another node"
		}
		if _, err := fmt.Fprintf(out, "%s %s %s; its voters are %s%s\n", r.Node, done, groupName(g.Shard), strings.Join(g.Voters, ", "), note); err != nil {
			return fmt.Errorf("print the result: %w", err)
		}
	}
	return nil
}

func groupName(shard uint32) string {
	if shard == 0 {
		return "the registry of releases"
	}
	return fmt.Sprintf("shard %d", shard)
}

// changer makes steps through whichever node answers.
type changer struct {
	file *clusterfile.File
	c    *client.Client
	err  io.Writer
	said string
	// silent are the nodes that gave no status when they were asked last.
	silent []string
}

// status asks all nodes what they know.
func (h *changer) status(ctx context.Context) (*statusReport, error) {
	status, err := askAll(ctx, h.file, h.c)
	if err == nil {
		h.silent = slices.Clone(status.Unreachable)
	}
	return status, err
}

// nodes lists the silent ones last: a dead node would cost each step a call's whole time.
func (h *changer) nodes() (names []string) {
	for _, n := range h.file.Nodes {
		if !slices.Contains(h.silent, n.Node) {
			names = append(names, n.Node)
		}
	}
	return append(names, h.silent...)
}

// tell prints progress when there is news.
func (h *changer) tell(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); text != h.said {
		h.said = text
		fmt.Fprintln(h.err, text)
	}
}

// step asks the nodes in turn until one does it. A final refusal ends it.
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
		// A node that cannot help is asked last next time, and another one's reason says more.
		if code := client.CodeOf(err); code == client.CodeNoAnswer || code == "not_here" {
			h.silent = append(slices.DeleteFunc(h.silent, func(name string) bool { return name == node }), node)
			err = cmp.Or(last, err)
		}
		last = err
	}
	return &retry{last}
}

// retry is a step that no node could do now.
type retry struct{ err error }

func (r *retry) Error() string { return r.err.Error() }
func (r *retry) Unwrap() error { return r.err }

// until repeats a step until it is done, refused, or out of time.
func (h *changer) until(ctx context.Context, do func(n *client.NodeCaller) (done bool, err error)) error {
	for {
		done := false
		err := h.step(ctx, func(n *client.NodeCaller) (err error) {
			done, err = do(n)
			return err
		})
		var again *retry
		switch {
		case done && err == nil:
			return nil
		case err != nil && !errors.As(err, &again):
			return err
		case err != nil:
			h.tell("waiting: %v", err)
		}
		if !wait.For(ctx, stepEvery) {
			return fmt.Errorf("out of time, repeat the command to go on: %w", errors.Join(err, context.DeadlineExceeded))
		}
	}
}

// admit repeats steps until a node votes.
func (h *changer) admit(ctx context.Context, shard uint32, node string) (voters []string, err error) {
	err = h.until(ctx, func(n *client.NodeCaller) (bool, error) {
		res, err := n.AddVoter(ctx, shard, node)
		if err != nil {
			return false, err
		}
		voters = res.GetVoters()
		if !res.GetVoter() {
			h.tell("%s: %s holds %d of %d entries", groupName(shard), node, res.GetAckedIndex(), res.GetLastIndex())
		}
		return res.GetVoter(), nil
	})
	return voters, err
}

// expel repeats steps until a node is out.
func (h *changer) expel(ctx context.Context, shard uint32, node string) (voters []string, err error) {
	err = h.until(ctx, func(n *client.NodeCaller) (bool, error) {
		var err error
		voters, err = n.RemoveVoter(ctx, shard, node)
		return err == nil, err
	})
	return voters, err
}

// expelFromOthers asks the groups in which a node does not vote. A join that was given up leaves
// it there without a vote, which no status shows. A group that does not answer is only told of.
func (h *changer) expelFromOthers(ctx context.Context, status *statusReport, node string) {
	votes := status.groupsOf(node)
	for _, group := range append([]shardReport{{Leader: status.Registry.Leader}}, status.Shards...) {
		if slices.Contains(votes, group.Shard) {
			continue
		}
		err := errors.New("it has no leader")
		if group.Leader != "" {
			limited, cancel := context.WithTimeout(ctx, asideLimit)
			err = h.step(limited, func(n *client.NodeCaller) error {
				_, err := n.RemoveVoter(limited, group.Shard, node)
				return err
			})
			cancel()
		}
		if err != nil {
			h.tell("%s was not asked whether %s is a member without a vote: %v", groupName(group.Shard), node, err)
		}
	}
}

// drain says what a node has to give away, and has it do so.
func (h *changer) drain(ctx context.Context, node string) error {
	glance, cancel := context.WithTimeout(ctx, glanceLimit)
	status, err := h.status(glance)
	cancel()
	if err != nil {
		h.tell("waiting for %s to give away what it leads; no node has said what that is", node)
	} else if led := status.ledBy(node); len(led) > 0 {
		h.tell("waiting for %s to give away the lead of %s", node, strings.Join(led, ", "))
	} else {
		h.tell("waiting for %s to take no new players; it is not known to lead anything", node)
	}
	return h.step(ctx, func(n *client.NodeCaller) error { return n.Drain(ctx, node) })
}

// begin opens the cluster for a change.
func (r reachFlags) begin(ctx context.Context, std *streams) (*changer, func(), error) {
	file, c, err := r.openAsOperator(ctx)
	if err != nil {
		return nil, nil, err
	}
	return &changer{file: file, c: c, err: std.err}, func() { closeClient(c) }, nil
}

// groupsOf lists the groups a node votes in, the registry as shard 0.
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

// ledBy names the groups that a node leads.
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
	Node string `arg:"" help:"The node to take out." placeholder:"NODE"`
}

// Help is shown by --help.
func (*clusterDecommission) Help() string {
	return `Takes a node out of every shard it votes in and out of the registry of releases,
one after the other. What the others remember of it is forgotten, so that its
name can come back with an empty disk. Where it leads, leadership moves first. It
is refused where the voters that are left had no majority up. A node that lost
its disk, or whose join was given up, is taken out the same way: it need not run.
A group in which it does not vote need not answer; a warning then names that group.

Exit codes: 0 it votes nowhere, 1 refused or out of time (repeat it), 2 usage.

Examples:
  edgereel cluster decommission eu-west-2
  edgereel cluster decommission eu-west-2 --json | jq '.groups[] | {shard, voters}'`
}

// Run takes the node out.
func (d *clusterDecommission) Run(ctx context.Context, std *streams) error {
	h, done, err := d.begin(ctx, std)
	if err != nil {
		return err
	}
	defer done()
	ctx, cancel := context.WithTimeout(ctx, d.Within)
	defer cancel()
	status, err := h.status(ctx)
	if err != nil {
		return err
	}
	report := &membersReport{Schema: 1, Node: d.Node, Groups: []votersReport{}}
	groups := status.groupsOf(d.Node)
	for _, shard := range groups {
		voters, err := h.expel(ctx, shard, d.Node)
		if err != nil {
			return fmt.Errorf("take %s out of %s: %w", d.Node, groupName(shard), err)
		}
		report.Groups = append(report.Groups, votersReport{shard, notNil(voters)})
	}
	h.expelFromOthers(ctx, status, d.Node)
	if d.JSON {
		return printJSON(std.out, report)
	}
	if len(groups) == 0 {
		_, err := fmt.Fprintf(std.out, "%s votes nowhere\n", d.Node)
		return err
	}
	if err := report.print(std.out, "left"); err != nil {
		return err
	}
	_, err = fmt.Fprintf(std.out, "%s may be stopped; before it joins again, empty its data folder\n", d.Node)
	return err
}

// clusterDrain is `edgereel cluster drain`.
type clusterDrain struct {
	reachFlags
	Node string `arg:"" help:"The node that is to be stopped." placeholder:"NODE"`
}

// drainReport is --json of cluster drain.
type drainReport struct {
	Schema int    `json:"schema"`
	Node   string `json:"node"`
}

// Help is shown by --help.
func (*clusterDrain) Help() string {
	return `Has a node give every leadership away, take no more of them, and tell the others
to send it no new players. It goes on voting and forwarding, so that stopping it
costs no election. Starting it again ends this.

Exit codes: 0 it leads nothing, 1 not all was given away (repeat it), 2 usage.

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
	_, err = fmt.Fprintf(std.out, "%s leads nothing and takes no new players: it may be stopped\n", d.Node)
	return err
}

// clusterJoin is `edgereel cluster join`.
type clusterJoin struct {
	changeFlags
	Config  string   `help:"The configuration of the node that joins, on this machine." required:"" placeholder:"FILE" type:"path"`
	Shards  []uint32 `help:"Shards to vote in; default is all of the file." placeholder:"SHARD"`
	Replace string   `help:"Take this node out of each shard once the new one votes there." placeholder:"NODE"`
}

// Help is shown by --help.
func (*clusterJoin) Help() string {
	return `Run it where the node runs. It marks the shards in the node's file with "join:
true", so that the node opens them empty instead of founding them, waits until
the node is started, and has each shard send it its log. The node votes once it
keeps up. One shard after the other; repeating it goes on where it ended.

The node needs a certificate and the keys of the cluster, a file like that of its
neighbours with its own name and addresses, and an empty data folder. The others
learn its address from the node itself. A name that voted before has to be
decommissioned first.

Exit codes: 0 it votes, 1 refused or out of time (repeat it), 2 usage.

Examples:
  edgereel cluster join --config /etc/edgereel/eu-west-3.yaml
  edgereel cluster join --config node.yaml --shards 1,2 --replace us-east-1`
}

// Run lets the node join.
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
		voters, err := h.admit(ctx, shard, node)
		if err == nil && j.Replace != "" {
			voters, err = h.expel(ctx, shard, j.Replace)
		}
		if err != nil {
			return fmt.Errorf("let %s vote in %s: %w", node, groupName(shard), err)
		}
		report.Groups = append(report.Groups, votersReport{shard, notNil(voters)})
	}
	if j.JSON {
		return printJSON(std.out, report)
	}
	return report.print(std.out, "votes in")
}

// mark prepares the node's file and tells which groups it is to join. It joins
// the registry of releases where it is a founder of it, or replaces a voter.
func (j *clusterJoin) mark(status *statusReport) (node string, groups []uint32, err error) {
	before, err := config.Read(j.Config)
	if err != nil {
		return "", nil, err
	}
	node = before.Node
	if before.Cluster != status.Cluster {
		return "", nil, fmt.Errorf("%s is for cluster %q, the cluster asked is %q", j.Config, before.Cluster, status.Cluster)
	}
	// The status lacks a shard whose voters did not answer, so the file may have more.
	for _, s := range status.Shards {
		// A node whose own file has a shard too many reports one that never ran.
		ran := s.Leader != "" || s.ShardSeq > 0
		if ran && !slices.ContainsFunc(before.Shards, func(listed config.Shard) bool { return listed.ID == s.Shard }) {
			return "", nil, fmt.Errorf("%s lacks shard %d: copy the list of shards from a node that runs", j.Config, s.Shard)
		}
	}
	// The others need some seconds to notice that a node has ended.
	ended := !status.alive(node) || slices.Contains(status.Unreachable, node)
	if votes := status.groupsOf(node); len(votes) > 0 && ended {
		return "", nil, fmt.Errorf("%s still votes (%s) and is not alive: start it as it was, or run `edgereel cluster decommission %s` first",
			node, groupName(votes[0]), node)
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

// await returns once the others see the node.
func (j *clusterJoin) await(ctx context.Context, h *changer, node string) error {
	for {
		status, err := h.status(ctx)
		if err == nil && status.alive(node) {
			return nil
		}
		h.tell("start the node now: edgereel node --config %s", j.Config)
		if !wait.For(ctx, stepEvery) {
			return fmt.Errorf("%s was not started, repeat the command to go on: %w", node, context.DeadlineExceeded)
		}
	}
}
