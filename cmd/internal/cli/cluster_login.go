package cli

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/devname"
)

// newTicket bundles a login or join token with the cluster's current node addresses and
// CA certificates, so that the recipient has everything needed to connect.
func newTicket(ctx context.Context, h *admin.Client, text string) (clusterfile.Ticket, error) {
	res, err := admin.Ask(ctx, h, (*client.NodeCaller).Login, &edgereelv1.LoginRequest{})
	t := clusterfile.Ticket{Cluster: res.GetCluster(), Authorities: res.GetAuthorities(), Token: text}
	for _, n := range res.GetNodes() {
		t.Nodes = append(t.Nodes, clusterfile.Node{Node: n.GetNode(), Region: n.GetRegion(), API: n.GetAddress()})
	}
	return t, err
}

// ticketNodes limits the node addresses that are bundled with a token, so that the
// result can be pasted as one line in a terminal. Voters are listed first.
const ticketNodes = 5

func ticketWord(ctx context.Context, h *admin.Client, text string) (string, error) {
	t, err := newTicket(ctx, h, text)
	if err != nil {
		return "", err
	}
	t.Nodes = t.Nodes[:min(len(t.Nodes), ticketNodes)]
	return t.Encode()
}

// readTicket parses a command-line argument as a ticket: a login or join token bundled
// with node addresses and CA certificates. If the argument is "-", it reads the ticket
// from standard input.
func readTicket(std *streams, word string) (t clusterfile.Ticket, claims token.Claims, err error) {
	if word == "-" {
		text, err := bounded.Read(std.in, bounded.TextBytes)
		if err != nil {
			return t, claims, fmt.Errorf("read the token: %w", err)
		}
		word = string(text)
	}
	if t, err = clusterfile.ParseTicket(word); err == nil {
		claims, err = token.Peek(t.Token)
	}
	if err != nil {
		return t, claims, usage("%w", err)
	}
	return t, claims, nil
}

// withTicket connects to the nodes listed in the ticket and runs the callback with a
// timeout.
func withTicket(ctx context.Context, std *streams, t clusterfile.Ticket, limit time.Duration, do func(context.Context, *admin.Client) error) error {
	file, roots := &clusterfile.File{Nodes: t.Nodes, OperatorToken: t.Token}, x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(t.Authorities)) {
		return usage("the token contains no CA certificate: copy the whole token again")
	}
	h, err := dialWith(ctx, file, client.Config{CA: roots}, admin.Options{Progress: std.err})
	if err != nil {
		return err
	}
	defer h.Close()
	ctx, cancel := withDefaultTimeout(ctx, limit)
	defer cancel()
	return do(ctx, h)
}

// clusterLogin is `edgereel cluster login`.
type clusterLogin struct {
	reachFlags
	Token string `arg:"" optional:"" help:"A login token, or - to read it from standard input."`
	Name  string `help:"Local name for the cluster (default: the cluster's own name)." placeholder:"NAME"`
	Out   string `help:"Write cluster.json and its CA to this directory, for a service, and keep your default cluster." placeholder:"DIR" type:"path"`
}

// loginReport is the --json output of cluster login.
type loginReport struct {
	Schema      int      `json:"schema"`
	Cluster     string   `json:"cluster"`
	ClusterFile string   `json:"cluster_file"`
	Holder      string   `json:"holder"`
	Roles       []string `json:"roles"`
	ExpiresAtMS int64    `json:"expires_at_ms"`
}

func (*clusterLogin) Help() string {
	return `Takes a token from edgereel cluster issue-token --login, writes a cluster file to your
configuration directory, and makes that cluster the default. Without a token, it
refreshes the nodes and CAs in the current cluster file.

A new token for the same holder keeps the file's other settings. The command does not replace
a file that it cannot read, or that has another holder's unexpired token.

Examples:
  edgereel cluster login - < token.txt
  edgereel cluster login - --name prod-audit < token.txt
  edgereel cluster login - --out analytics < token.txt
  edgereel cluster login --cluster prod/cluster.json`
}

// Run writes the cluster file once a node has accepted the access token.
func (c *clusterLogin) Run(ctx context.Context, std *streams) error {
	store := func(ctx context.Context, h *admin.Client) error { return c.store(ctx, std, h) }
	switch {
	case c.Token == "" && c.Name != "", c.Token != "" && c.Cluster != "":
		return usage("--name requires a token, and --cluster cannot be used with a token")
	case c.Out != "" && (c.Token == "" || c.Name != ""):
		return usage("--out requires a token, and cannot be used with --name")
	case c.Token == "":
		return c.within(ctx, std, readTime, store)
	}
	t, claims, err := readTicket(std, c.Token)
	if err != nil {
		return err
	}
	if claims.HasRole(token.RoleJoin) {
		return usage("this is a join token: use it with `edgereel node join`")
	}
	return withTicket(ctx, std, t, readTime, store)
}

func (c *clusterLogin) store(ctx context.Context, std *streams, h *admin.Client) error {
	t, err := newTicket(ctx, h, h.Token)
	if err == nil {
		err = h.MarkEdges(ctx, t.Nodes)
	}
	if c.Out != "" {
		h.File.Path = filepath.Join(c.Out, "cluster.json")
	} else if err == nil && c.Token != "" {
		h.File.Path, err = clusterfile.Named(cmp.Or(c.Name, t.Cluster))
	}
	if err == nil && c.Token != "" {
		err = keepEarlierLogin(h.File)
	}
	if err == nil {
		err = t.Store(h.File)
	}
	if err != nil {
		return err
	}
	noteChange(ctx)
	if c.Token != "" && c.Out == "" {
		if err := choose(std, h.File.Path); err != nil {
			return err
		}
	}
	claims, err := token.Peek(t.Token)
	if err != nil {
		return err
	}
	r := loginReport{1, t.Cluster, h.File.Path, claims.Holder(), claims.Roles, claims.Expires.UnixMilli()}
	if c.JSON {
		return printJSON(std.out, r)
	}
	_, err = fmt.Fprintf(std.out, "Logged in to %s (%d nodes) as %s: %s until %s\n%s\n", r.Cluster, len(t.Nodes), r.Holder, strings.Join(r.Roles, ", "), timeOf(r.ExpiresAtMS), r.ClusterFile)
	return err
}

// keepEarlierLogin gives a new login the settings of the cluster file that it replaces, such as the
// path of a signing key. It fails if that file is unreadable, or has someone else's unexpired token.
func keepEarlierLogin(login *clusterfile.File) error {
	if _, err := os.Stat(login.Path); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	const advice = "choose another --name or --out, or delete that file"
	old, err := clusterfile.Read(login.Path)
	if err != nil {
		return fmt.Errorf("the login was not saved: %w; %s", err, advice)
	}
	was, _ := token.Peek(old.OperatorToken) // without a token, it counts as expired
	is, err := token.Peek(login.OperatorToken)
	sameHolder := was.Operator == is.Operator && was.Subject == is.Subject
	sameKind := devname.Is(old.Cluster()) == devname.Is(login.Cluster()) // a restored cluster has a new name
	if sameHolder && sameKind {
		*login = *old
	} else if time.Now().Before(was.Expires) {
		return fmt.Errorf("the login was not saved, because %s has a token of %s for %s: %s", login.Path, was.Holder(), old.Cluster(), advice)
	}
	return err
}
