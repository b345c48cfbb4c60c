package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

const (
	// In the scope AnyNode, discovery asks a further node every askNextAfter, and gives up
	// after findTimeout.
	askNextAfter = 250 * time.Millisecond
	findTimeout  = time.Second
)

// These errors explain why a node has no status when the cause is not a failed status
// call.
var (
	ErrNoAddress   = errors.New("no responding node knows its address")
	ErrDead        = errors.New("the other nodes report it as dead")
	ErrOtherNode   = errors.New("another node responds at its address")
	ErrUnconfirmed = errors.New("it did not identify itself at the address that the other nodes report")
)

// Node is one member of the cluster.
type Node struct {
	Name, Region string
	// API and Admin are host:port addresses. Admin is empty unless the cluster file
	// provides it.
	API, Admin string
	// Unlisted means that the cluster file lacks the node.
	Unlisted bool
	// Edge means that the node is called with the token for edges.
	Edge bool
	// Status is the node's response. If it is nil, Err is the reason.
	Status *edgereelv1.StatusResponse
	Err    error
}

// Callable reports whether the node may be running at its address.
func (n Node) Callable() bool {
	return !errors.Is(n.Err, ErrNoAddress) && !errors.Is(n.Err, ErrDead) && !errors.Is(n.Err, ErrOtherNode) && !errors.Is(n.Err, ErrUnconfirmed)
}

// findVoters adds the running voters that one status response names. A token that cannot
// read the status is used only for calls that the nodes of the cluster file can serve.
func (c *Client) findVoters(ctx context.Context) error {
	if !hasRole(c.Token, token.RoleAdmin) && !hasRole(c.Token, token.RoleAuditor) {
		return nil
	}
	c.askFirst(ctx)
	v, listed := c.View(), len(c.Nodes)
	c.addMembers(nil)
	c.Nodes = slices.DeleteFunc(c.Nodes, func(n Node) bool {
		renamed := slices.ContainsFunc(c.File.Nodes, func(old clusterfile.Node) bool { return old.API == n.API })
		return n.Unlisted && (renamed || v.Member(n.Name).GetState() != "alive")
	})
	if len(c.Nodes) == listed {
		return nil
	}
	c.confirmAddresses(ctx, c.Nodes[listed:], findTimeout)
	return c.open(ctx)
}

// askFirst fetches the status of one node. It asks them in the order of the cluster file,
// which starts with the voters, and moves on if a node fails or is slow.
func (c *Client) askFirst(ctx context.Context) {
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithTimeout(ctx, findTimeout)
	defer cancel()
	type response struct {
		index  int
		status *edgereelv1.StatusResponse
		err    error
	}
	responses := make(chan response, len(c.Nodes))
	for asked, failed := 0, 0; failed < len(c.Nodes); {
		if i := asked; i < len(c.Nodes) {
			asked++
			asking.Go(func() {
				status, err := c.statusOf(ctx, c.Nodes[i].Name)
				responses <- response{i, status, err}
			})
		}
		select {
		case r := <-responses:
			if r.err == nil {
				c.Nodes[r.index].Status = r.status
				for _, n := range c.Nodes[:r.index] {
					c.silent = append(c.silent, n.Name)
				}
			}
			if failed++; r.err == nil || rejected(r.err) {
				return
			}
		case <-time.After(askNextAfter):
		case <-ctx.Done():
			return
		}
	}
}

// survey fetches the status of the known nodes, and then of any further members that they
// report. timeout applies to each node.
func (c *Client) survey(ctx context.Context, timeout time.Duration) error {
	c.Nodes = slices.DeleteFunc(c.Nodes, func(n Node) bool { return n.Unlisted && !n.Callable() })
	for i := range c.Nodes {
		c.Nodes[i].Status, c.Nodes[i].Err = nil, nil
	}
	for again := true; again; {
		if err := c.open(ctx); err != nil {
			return err
		}
		c.ask(ctx, timeout)
		renamed := c.checkNames()
		known := len(c.Nodes)
		again = c.addMembers(c.unseenHosts(ctx, timeout)) || renamed
		c.confirmAddresses(ctx, c.Nodes[known:], timeout)
	}
	c.dropRevoked()
	c.silent = nil
	for _, n := range c.Nodes {
		if n.Err != nil && n.Callable() {
			c.silent = append(c.silent, n.Name)
		}
	}
	return nil
}

// unseenHosts returns the hosts of the placement if no replica of some shard has responded.
// A status names only the voters of the node's own groups, so that shard may have moved to
// voters that no response names.
func (c *Client) unseenHosts(ctx context.Context, timeout time.Duration) (hosts []string) {
	if c.opts.Scope == AllNodes || len(c.View().Unseen()) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for _, h := range c.placement(ctx).GetPlacement().GetHosts() {
		hosts = append(hosts, h.GetNode())
	}
	return hosts
}

// Responded returns an error unless a node returned its status.
func (c *Client) Responded() error { return Responded(c.Nodes) }

// Responded returns an error unless one of the nodes returned its status. If all of them
// rejected the call for the same reason, such as the token's role, it returns that error.
func Responded(nodes []Node) error {
	var errs []error
	for _, n := range nodes {
		if n.Status != nil {
			return nil
		}
		if !slices.ContainsFunc(errs, func(err error) bool { return isSameRejection(err, n.Err) }) {
			errs = append(errs, n.Err)
		}
	}
	if len(errs) == 1 && IsRejection(errs[0]) {
		return errs[0]
	}
	return fmt.Errorf("no node returned its status: %w", errors.Join(errs...))
}

// IsRejection reports whether err is a node's response, and not a failure to reach the node.
func IsRejection(err error) bool {
	code := client.CodeOf(err)
	return code != "" && code != client.CodeNoAnswer
}

func isSameRejection(a, b error) bool {
	return IsRejection(a) && client.CodeOf(a) == client.CodeOf(b)
}

// View returns the status responses of the nodes that responded.
func (c *Client) View() (v View) {
	for _, n := range c.Nodes {
		if n.Status != nil {
			v = append(v, n.Status)
		}
	}
	return v
}

// Rebalance returns the plan of a running rebalance. It returns nil if there is none, or if
// the node that knows most about the registry cannot tell.
func (c *Client) Rebalance(ctx context.Context) *edgereelv1.GetPlacementResponse {
	if plan := c.placement(ctx); int(plan.GetMovesDone()) < len(plan.GetMoves()) {
		return plan
	}
	return nil
}

// placement asks the node that knows most about the registry. It returns nil if that fails.
func (c *Client) placement(ctx context.Context) *edgereelv1.GetPlacementResponse {
	caller, err := c.Node(c.View().registrySource().GetNode(), c.Token)
	if err != nil {
		return nil
	}
	res, _ := caller.GetPlacement(ctx, &edgereelv1.GetPlacementRequest{})
	return res
}

// ask fetches the status of the nodes that were not asked yet.
func (c *Client) ask(ctx context.Context, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var asking sync.WaitGroup
	for i := range c.Nodes {
		if n := &c.Nodes[i]; n.Status == nil && n.Err == nil {
			asking.Go(func() { n.Status, n.Err = c.statusOf(ctx, n.Name) })
		}
	}
	asking.Wait()
}

func (c *Client) statusOf(ctx context.Context, node string) (*edgereelv1.StatusResponse, error) {
	caller, err := c.Node(node, c.Token)
	if err != nil {
		return nil, err
	}
	status, err := caller.Status(ctx)
	if err != nil {
		return nil, err
	}
	return status, nil
}

// checkNames handles nodes that responded under an unexpected name. It adopts the
// reported name if the node came from the cluster file and no other node has that
// name. Otherwise it discards the response. It reports whether it renamed a node.
func (c *Client) checkNames() (renamed bool) {
	for i := range c.Nodes {
		n := &c.Nodes[i]
		switch responder := n.Status.GetNode(); {
		case n.Status == nil || responder == n.Name:
		case n.Unlisted || c.has(responder):
			n.Status, n.Err = nil, fmt.Errorf("%w: %s at %s", ErrOtherNode, responder, n.API)
		default:
			n.Name, renamed = responder, true
		}
	}
	return renamed
}

// addMembers adds the nodes that appear in the responses, and reports whether any of
// them still has to be asked for its status. A voter is always a member, even after
// gossip has forgotten it. Other nodes are added only in the scope AllNodes, or if they are
// among the given hosts. Only that scope relies on roles, which v0.8.0 reports as a node claims them.
func (c *Client) addMembers(hosts []string) (toAsk bool) {
	v := c.View()
	for _, name := range v.Names() {
		m, votes := v.Member(name), v.Votes(name)
		mayGetToken := !c.shunsEdges || slices.Contains(m.GetRoles(), "voter")
		wanted := c.opts.Scope == AllNodes && mayGetToken || votes || slices.Contains(hosts, name)
		if !wanted || c.has(name) || v.revoked(name) || !votes && m.GetState() == "left" {
			continue
		}
		n := Node{Name: name, Region: m.GetRegion(), API: m.GetApiAddress(), Unlisted: true}
		switch {
		case n.API == "":
			n.Err = ErrNoAddress
		case !votes && m.GetState() == "dead":
			n.Err = ErrDead
		default:
			toAsk = true
		}
		c.Nodes = append(c.Nodes, n)
	}
	return toAsk
}

func (c *Client) dropRevoked() {
	v := c.View()
	for _, n := range c.Nodes {
		if !n.Unlisted && v.revoked(n.Name) {
			c.Revoked = append(c.Revoked, n.Name)
		}
	}
	c.Nodes = slices.DeleteFunc(c.Nodes, func(n Node) bool { return v.revoked(n.Name) })
}

// HasHeardOf reports whether the cluster file or a responding node has a node of that name, even a former one.
func (c *Client) HasHeardOf(name string) bool {
	return c.has(name) || slices.Contains(c.View().Names(), name) || c.View().revoked(name)
}

func (c *Client) has(name string) bool {
	return slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.Name == name })
}
