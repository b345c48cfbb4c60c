// Package provision makes what a cluster is founded with: an authority, the keys that all
// nodes share, and for each node a certificate and a node.yaml.
//
// It promises that authority and keys stay once they are there, that certificates and
// configurations follow the plan each time, and that secrets are readable by their owner
// alone. It starts nothing.
//
// # Folder
//
//	ca/            the authority and its key
//	keys/          seeds, tokens, directory
//	wrap-key.txt   with Apart: what unwraps the keys of these two
//	nodes/NAME/    node.yaml, certificate and key of a node, later its data/
//
// Paths in a node.yaml are relative: the folder can be moved.
package provision

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/transport"
)

const (
	// CertificateLife is how long a certificate is good for where nobody says otherwise.
	CertificateLife = 90 * 24 * time.Hour
	authorityLife   = 10 * 365 * 24 * time.Hour
	// Slack lets hosts whose clocks are behind use a new certificate.
	Slack = time.Hour
)

// Plan says of what a cluster consists.
type Plan struct {
	Cluster string
	Nodes   []Node
	// Shards is how many there are, at home in one region of their voters after the other.
	Shards int
	// Voters are the nodes that found a shard, and for 0 the registry; nil is all nodes.
	Voters func(shard int) []string
	// Apart gives each node copies of the keys that it needs, for a host of its own, and
	// wraps every private key.
	Apart bool
}

// Node is one node of a plan.
type Node struct {
	// Peer says where the others reach it.
	config.Peer
	// Zone is the part of its region in which it runs, or empty where nobody says.
	Zone string
	// Config has the addresses on which it listens, and all that a plan does not know.
	Config config.Config
}

// Folder is where the files of a cluster are.
type Folder string

// Authority is the folder of the authority, CA the file of its certificate.
func (f Folder) Authority() string { return filepath.Join(string(f), "ca") }

// CA is what nodes and clients trust.
func (f Folder) CA() string { return filepath.Join(f.Authority(), transport.CAFile) }

// Keys are the files of the secrets that all nodes share.
func (f Folder) Keys() seeds.Files {
	keys := filepath.Join(string(f), "keys")
	return seeds.Files{
		Seeds: filepath.Join(keys, "seeds.json"), Tokens: filepath.Join(keys, "tokens.json"), Directory: filepath.Join(keys, "directory.json"),
	}
}

// Node is the folder of a node.
func (f Folder) Node(name string) string { return filepath.Join(string(f), "nodes", name) }

// Config is the configuration of a node.
func (f Folder) Config(name string) string { return filepath.Join(f.Node(name), "node.yaml") }

// Remove removes what Prepare made, and with it the nodes' data.
func (f Folder) Remove() error {
	return errors.Join(os.RemoveAll(f.Authority()), os.RemoveAll(filepath.Dir(f.Keys().Seeds)), os.RemoveAll(filepath.Dir(f.Node("any"))), os.RemoveAll(f.Identity()))
}

// Cluster is a cluster whose folder is complete. It is immutable.
type Cluster struct {
	Folder
	plan      Plan
	authority *transport.Authority
}

// Prepare makes a folder complete, so that its nodes can be started.
func Prepare(f Folder, plan Plan, now time.Time) (*Cluster, error) {
	c := &Cluster{Folder: f, plan: plan}
	keys := f.Keys()
	if err := os.MkdirAll(filepath.Dir(keys.Seeds), 0o700); err != nil {
		return nil, fmt.Errorf("make a folder for keys: %w", err)
	}
	if err := c.makeKeys(now); err != nil {
		return nil, err
	}
	var err error
	if c.authority, err = OpenAuthority(f.Authority(), plan.Cluster, now, keys.Tokens); err != nil {
		return nil, err
	}
	for _, n := range plan.Nodes {
		cfg := plan.config(n)
		if err = c.Certify(n.Node, now, CertificateLife); err == nil && plan.Apart {
			err = c.copyKeys(&cfg)
		}
		if err == nil {
			err = cfg.Write(f.Config(n.Node))
		}
		if err != nil {
			return nil, fmt.Errorf("prepare node %s: %w", n.Node, err)
		}
	}
	return c, nil
}

// copyKeys has a node keep the keys that it needs in its own folder.
func (c *Cluster) copyKeys(cfg *config.Config) error {
	var keys Keys
	var errs [4]error
	keys.Ring, errs[0] = seeds.LoadRing(c.Keys().Seeds, nil)
	keys.Tokens, errs[1] = seeds.LoadTokens(c.Keys().Tokens)
	keys.Directory, errs[2] = seeds.LoadDirectory(c.Keys().Directory, nil)
	keys.Authority, errs[3] = c.authority.KeyPEM()
	if err := errors.Join(errs[:]...); err != nil {
		return err
	}
	files, err := keys.FilesFor(cfg)
	for name, text := range files {
		err = errors.Join(err, secretfile.Write(filepath.Join(c.Node(cfg.Node), name), text, c.nodeKey(cfg.Node)))
	}
	return err
}

// OpenAuthority loads the authority of a folder, or makes it. The key of a new one is wrapped
// as the key file like is, and plain for "".
func OpenAuthority(dir, cluster string, now time.Time, like string) (*transport.Authority, error) {
	if _, err := os.Stat(filepath.Join(dir, transport.CAFile)); !errors.Is(err, fs.ErrNotExist) {
		return transport.LoadAuthority(dir)
	}
	authority, err := NewAuthority(cluster, now)
	if err == nil {
		err = authority.SaveLike(dir, like)
	}
	return authority, err
}

// NewAuthority makes an authority for ten years.
func NewAuthority(cluster string, now time.Time) (*transport.Authority, error) {
	return transport.NewAuthority(transport.AuthorityConfig{Cluster: cluster, NotBefore: now.Add(-Slack), NotAfter: now.Add(authorityLife)})
}

// Certify gives a node a new certificate, which it takes by itself if it runs.
func (c *Cluster) Certify(name string, now time.Time, life time.Duration) error {
	i := slices.IndexFunc(c.plan.Nodes, func(n Node) bool { return n.Node == name })
	if i < 0 {
		return fmt.Errorf("the cluster has no node %q", name)
	}
	issued, err := Issue(c.authority, c.plan.config(c.plan.Nodes[i]), now, life)
	if err == nil {
		err = c.wrapFirstKey(name, issued.KeyPEM)
	}
	if err != nil {
		return err
	}
	return issued.Save(c.Node(name))
}

// Issue makes a certificate for the node of a configuration, under the name that players
// know it by.
func Issue(authority *transport.Authority, cfg config.Config, now time.Time, life time.Duration) (*transport.Issued, error) {
	issue, err := CertificateOf(cfg, now, life)
	if err != nil {
		return nil, err
	}
	// A node that has joined keeps its generation: lower ones are revoked.
	if text, err := os.ReadFile(cfg.Identity.Cert); err == nil && filepath.IsAbs(cfg.Identity.Cert) {
		if present, err := transport.ParseCertificates(text); err == nil {
			issue.Generation = transport.GenerationOf(present[0])
		}
	}
	return authority.Issue(issue)
}

// CertificateOf describes the certificate of the node of a configuration.
func CertificateOf(cfg config.Config, now time.Time, life time.Duration) (transport.IssueConfig, error) {
	issue := transport.IssueConfig{
		Identity:  transport.Identity{Cluster: cfg.Cluster, Region: cfg.Region, Node: cfg.Node, Role: transport.RoleNode},
		NotBefore: now.Add(-Slack), NotAfter: now.Add(life),
	}
	host, _, err := net.SplitHostPort(cfg.Self().Public)
	if err != nil {
		return issue, fmt.Errorf("find the address of %s: %w", cfg.Node, err)
	}
	if ip := net.ParseIP(host); ip == nil {
		issue.DNSNames = []string{host}
	} else if host != Loopback && !ip.Equal(net.IPv6loopback) { // every node certificate lists these two
		issue.IPs = []net.IP{ip}
	}
	return issue, nil
}

// Renew writes a new certificate for the node of a configuration into the files that are
// named there. Authorities that it trusts besides stay trusted.
func Renew(authority *transport.Authority, cfg config.Config, now time.Time, life time.Duration) error {
	issued, err := Issue(authority, cfg, now, life)
	if err == nil && missing(cfg.Identity.Key) { // the first key lies as the node's others do
		err = secretfile.Write(cfg.Identity.Key, issued.KeyPEM, cfg.Keys.Tokens)
	}
	if err != nil {
		return err
	}
	if trusted, err := os.ReadFile(cfg.Identity.CA); err == nil && bytes.Contains(trusted, issued.CAPEM) {
		issued.CAPEM = trusted
	}
	if path := cfg.Keys.Authority; path != "" { // a recovered cluster has a new authority
		key, err := authority.KeyPEM()
		if err == nil {
			err = secretfile.Write(path, key, cfg.Identity.Key)
		}
		if err != nil {
			return fmt.Errorf("save the authority's key: %w", err)
		}
	}
	return issued.SaveAs(cfg.Identity.CA, cfg.Identity.Cert, cfg.Identity.Key)
}

// config completes the configuration of a node.
func (p Plan) config(n Node) config.Config {
	cfg := n.Config
	cfg.Version, cfg.Cluster, cfg.Node, cfg.Region, cfg.Data = config.Version, p.Cluster, n.Node, n.Region, "data"
	cfg.Identity = config.Identity{CA: transport.CAFile, Cert: transport.CertFile, Key: transport.KeyFile}
	cfg.Keys = config.Keys{Seeds: "../../keys/seeds.json", Tokens: "../../keys/tokens.json", Directory: "../../keys/directory.json"} //nolint:gosec // names of files, not secrets
	for _, other := range p.Nodes {
		cfg.Peers = append(cfg.Peers, other.Peer)
	}
	cfg.Registry.Voters = p.voters(0)
	votes := slices.Contains(cfg.Registry.Voters, n.Node)
	for i := 1; i <= p.Shards; i++ {
		voters := p.voters(i)
		homes := p.regions(voters)
		cfg.Shards = append(cfg.Shards, config.Shard{ID: uint32(i), Home: homes[(i-1)%len(homes)], Voters: voters})
		votes = votes || slices.Contains(voters, n.Node)
	}
	cfg.Roles = []config.Role{config.RoleEdge}
	if votes {
		cfg.Roles = append(cfg.Roles, config.RoleVoter)
	}
	return cfg
}

func (p Plan) voters(shard int) (names []string) {
	if p.Voters != nil {
		return p.Voters(shard)
	}
	for _, n := range p.Nodes {
		names = append(names, n.Node)
	}
	return names
}

// regions are those of the nodes named, in the order of the plan.
func (p Plan) regions(names []string) (regions []string) {
	for _, n := range p.Nodes {
		if slices.Contains(names, n.Node) && !slices.Contains(regions, n.Region) {
			regions = append(regions, n.Region)
		}
	}
	return regions
}

// Roots are what clients trust.
func (c *Cluster) Roots() *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(c.authority.CertPEM())
	return pool
}

// Tokens issues the tokens of operators and players.
func (c *Cluster) Tokens() (token.Issuer, error) {
	keys, err := seeds.LoadTokens(c.Keys().Tokens)
	if err != nil {
		return token.Issuer{}, err
	}
	return keys.Issuer(c.plan.Cluster, nil)
}
