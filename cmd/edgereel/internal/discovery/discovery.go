// Package discovery finds the current members of a cluster and fetches their status.
//
// A cluster file is only the starting point: it lacks the nodes that joined after it was
// written, and it still lists those that were replaced.
package discovery

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// These errors explain why a node has no status when the cause is not a failed status
// call.
var (
	ErrNoAddress = errors.New("no responding node knows its address")
	ErrDead      = errors.New("the other nodes report it as dead")
	ErrOtherNode = errors.New("another node responds at its address")
)

// Node is one member of the cluster.
type Node struct {
	Name, Region string
	// API and Admin are host:port addresses. Admin is empty unless the cluster file
	// provides it.
	API, Admin string
	// Unlisted means that the cluster file lacks the node.
	Unlisted bool
	// Status is the node's response. If it is nil, Err is the reason.
	Status *edgereelv1.StatusResponse
	Err    error
}

// Cluster is the result of Find. The caller must close it.
type Cluster struct {
	// Nodes lists the cluster's members. Nodes from the cluster file come before
	// discovered nodes.
	Nodes []Node
	// Revoked are the nodes of the cluster file that are no longer members.
	Revoked []string
	// Client can call every node that returned a status.
	Client *client.Client
	// Token and Roots are the credential and the CAs of the cluster file.
	Token string
	Roots *x509.CertPool
}

// Find fetches the status of the nodes in a cluster file, and then of any further
// members that they report. timeout applies to each node. Find succeeds even if no
// node responds.
func Find(ctx context.Context, file *clusterfile.File, timeout time.Duration) (*Cluster, error) {
	cfg, err := file.ClientConfig()
	if err != nil {
		return nil, err
	}
	c := &Cluster{Token: file.OperatorToken, Roots: cfg.CA}
	for _, n := range file.Nodes {
		c.Nodes = append(c.Nodes, Node{Name: n.Node, Region: n.Region, API: n.API, Admin: n.Admin})
	}
	for again := true; again; {
		c.Close()
		cfg.Nodes = c.addresses()
		if c.Client, err = client.New(ctx, cfg); err != nil {
			return nil, err
		}
		c.ask(ctx, timeout)
		renamed := c.checkNames()
		again = c.addMembers() || renamed
	}
	c.dropRevoked()
	return c, nil
}

// Close closes the client.
func (c *Cluster) Close() {
	if c.Client != nil {
		_ = c.Client.Close() // safe to ignore: the client was used only for reads
	}
}

// View returns the status responses of the nodes that responded.
func (c *Cluster) View() (v View) {
	for _, n := range c.Nodes {
		if n.Status != nil {
			v = append(v, n.Status)
		}
	}
	return v
}

// Rebalance returns the plan of a running rebalance. It returns nil if there is none, or if
// the node that knows most about the registry cannot tell.
func (c *Cluster) Rebalance(ctx context.Context) *edgereelv1.GetPlacementResponse {
	caller, err := c.Client.Node(c.View().registrySource().GetNode(), c.Token)
	if err != nil {
		return nil
	}
	plan, err := caller.GetPlacement(ctx, &edgereelv1.GetPlacementRequest{})
	if err != nil || int(plan.GetMovesDone()) >= len(plan.GetMoves()) {
		return nil
	}
	return plan
}

// addresses returns the nodes that have responded or have not been asked yet.
func (c *Cluster) addresses() (nodes []client.Node) {
	for _, n := range c.Nodes {
		if n.Err == nil {
			nodes = append(nodes, client.Node{Name: n.Name, Region: n.Region, Address: n.API})
		}
	}
	return nodes
}

// ask fetches the status of the nodes that were not asked yet.
func (c *Cluster) ask(ctx context.Context, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var asking sync.WaitGroup
	for i := range c.Nodes {
		if n := &c.Nodes[i]; n.Status == nil && n.Err == nil {
			asking.Go(func() {
				caller, err := c.Client.Node(n.Name, c.Token)
				if err == nil {
					n.Status, err = caller.Status(ctx)
				}
				if err != nil {
					n.Status, n.Err = nil, err
				}
			})
		}
	}
	asking.Wait()
}

// checkNames handles nodes that responded under an unexpected name. It adopts the
// reported name if the node came from the cluster file and no other node has that
// name. Otherwise it discards the response. It reports whether it renamed a node.
func (c *Cluster) checkNames() (renamed bool) {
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
// gossip has forgotten it.
func (c *Cluster) addMembers() (toAsk bool) {
	v := c.View()
	for _, name := range v.Names() {
		m, votes := v.Member(name), v.Votes(name)
		if c.has(name) || v.revoked(name) || !votes && m.GetState() == "left" {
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

func (c *Cluster) dropRevoked() {
	v := c.View()
	for _, n := range c.Nodes {
		if !n.Unlisted && v.revoked(n.Name) {
			c.Revoked = append(c.Revoked, n.Name)
		}
	}
	c.Nodes = slices.DeleteFunc(c.Nodes, func(n Node) bool { return v.revoked(n.Name) })
}

func (c *Cluster) has(name string) bool {
	return slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.Name == name })
}
