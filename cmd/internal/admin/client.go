// Package admin is the client through which commands reach a cluster. It finds the
// cluster's members, keeps administrators' tokens from edges, retries calls on one node
// after another, and adds and removes voters.
//
// A cluster file is only the starting point: it lacks the nodes that joined after it was
// written, and it still lists those that were replaced.
package admin

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// StatusTimeout is how long a node has to return its status. It is shorter than the
// client's usual timeout, so that a frozen node does not delay an operator during an
// incident.
const StatusTimeout = 3 * time.Second

// reopenProbeWait limits the wait for discovered nodes. The network may let this machine
// reach only the nodes in its cluster file, and that must not delay every command.
const reopenProbeWait = 250 * time.Millisecond

// Scope says whose status a command needs.
type Scope int

const (
	// AnyNode is for calls that any node can serve. The first status response names the
	// voters, so discovery does not wait for nodes that are down.
	AnyNode Scope = iota
	// AllVoters waits for the status of every voter.
	AllVoters
	// AllNodes waits for the status of every member. An administrator reaches the edges
	// only through [Client.Node].
	AllNodes
)

// Options configures [Connect].
type Options struct {
	Scope Scope
	// NeedsEveryNode is for a command in the scope AllNodes that must not skip a node. It sends
	// edges an administrator's own token if the voters' release cannot sign another.
	NeedsEveryNode bool
	// StatusTimeout replaces the default of the same name.
	StatusTimeout time.Duration
	// Budget replaces the time for which one call is retried. Leave it 0 if the command calls
	// single nodes, as [Client.Step] does, or else one stalled node uses all of that time.
	Budget time.Duration
	// Progress receives progress messages and warnings. It may be nil.
	Progress io.Writer
	// Identify returns the authenticated name of the node at an address. The default makes a
	// TLS handshake.
	Identify func(ctx context.Context, address string) (node string, err error)
}

// Client is a connection to the members of a cluster. The embedded client fails over
// between them, and is safe for concurrent use. The other methods are not.
type Client struct {
	*client.Client

	// File is the cluster file as it was read. Token and Roots are its credential and CAs.
	File  *clusterfile.File
	Token string
	Roots *x509.CertPool
	// Nodes lists the members, starting with those from the cluster file. In the scope
	// AnyNode, at most one of them has a status.
	Nodes []Node
	// Revoked are the nodes of the cluster file that are no longer members.
	Revoked []string

	cfg  client.Config
	opts Options
	// shunsEdges is set if edges must not get Token. They are then called with edgeToken
	// through a client of their own, so that no call fails over to one.
	shunsEdges bool
	edgeToken  string
	edges      *client.Client
	// said is the last progress message.
	said string
	// silent lists the nodes that did not respond to, or could not serve, a request.
	silent []string
}

// Connect connects to the nodes of a cluster file and to the further members that they
// report. It ignores cfg.Nodes, and succeeds even if no node responds. The caller must close
// the client.
func Connect(ctx context.Context, file *clusterfile.File, cfg client.Config, opts Options) (*Client, error) {
	cfg.Budget = cmp.Or(opts.Budget, cfg.Budget)
	c := &Client{File: file, Token: file.OperatorToken, Roots: cfg.CA, cfg: cfg, opts: opts}
	listed, err := c.nodesToCall(ctx)
	if err != nil {
		return nil, err
	}
	c.shunsEdges = hasRole(c.Token, token.RoleAdmin) && !slices.ContainsFunc(listed, func(n clusterfile.Node) bool { return n.Edge })
	for _, n := range listed {
		c.Nodes = append(c.Nodes, Node{Name: n.Node, Region: n.Region, API: n.API, Admin: n.Admin})
	}
	if err := c.open(ctx); err != nil {
		return nil, err
	}
	if opts.Scope == AnyNode {
		err = c.findVoters(ctx)
	} else {
		err = c.survey(ctx, cmp.Or(opts.StatusTimeout, StatusTimeout))
	}
	if err == nil && opts.Scope == AllNodes && c.shunsEdges {
		err = c.addEdges(ctx)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// open makes the embedded client cover c.Nodes. It replaces that client if they have changed.
func (c *Client) open(ctx context.Context) error {
	cfg := c.cfg
	cfg.Nodes = nil
	for _, n := range c.Nodes {
		if n.Callable() {
			cfg.Nodes = append(cfg.Nodes, client.Node{Name: n.Name, Region: n.Region, Address: n.API})
		}
	}
	if c.Client != nil {
		if !slices.ContainsFunc(cfg.Nodes, func(n client.Node) bool { return !slices.Contains(c.cfg.Nodes, n) }) {
			return nil
		}
		cfg.ProbeWait = reopenProbeWait
	}
	opened, err := client.New(ctx, cfg)
	if err != nil {
		return err
	}
	c.Close()
	c.Client, c.cfg = opened, cfg
	return nil
}

// Close closes the connections. It ignores the error, which cannot affect a command's result.
func (c *Client) Close() {
	for _, open := range []*client.Client{c.Client, c.edges} {
		if open != nil {
			_ = open.Close()
		}
	}
}

// Progress returns the writer for progress messages.
func (c *Client) Progress() io.Writer { return cmp.Or(c.opts.Progress, io.Discard) }

// Tell prints a progress message, unless it equals the previous one.
func (c *Client) Tell(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); text != c.said {
		c.said = text
		fmt.Fprintln(c.Progress(), text)
	}
}
