// Package provision creates the files for a new cluster: a CA, the keys that all nodes
// share, and a certificate and node.yaml for each node. It starts no processes.
//
// An existing CA and existing keys are kept, while certificates and configurations are
// regenerated from the plan on every run. Secrets are readable only by their owner.
//
// # Directory layout
//
//	ca/            the CA certificate and key
//	keys/          the seed, token and directory keys
//	wrap-key.txt   with Plan.Apart, the age identity that unwraps ca/ and keys/
//	nodes/NAME/    a node's node.yaml, certificate and key, and later its data/
//
// Paths in node.yaml are relative, so the directory can be moved.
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
	"github.com/edgereel/edgereel/internal/textfile"
	"github.com/edgereel/edgereel/internal/yamledit"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/transport"
)

const (
	// CertificateLife is the default lifetime of a node certificate.
	CertificateLife = 90 * 24 * time.Hour
	authorityLife   = 10 * 365 * 24 * time.Hour
	// Slack is how far certificates are backdated, so that hosts with slow clocks
	// accept them.
	Slack = time.Hour
)

// Plan describes a cluster's nodes and shards.
type Plan struct {
	Cluster string
	Nodes   []Node
	// Shards is the number of shards. Home regions are assigned round-robin among the
	// voters' regions.
	Shards int
	// SlotsPerShard is the setting of that name in node.yaml.
	SlotsPerShard int
	// Voters returns the initial voters of a shard, or of the registry for shard 0. If
	// nil, all nodes vote.
	Voters func(shard int) []string
	// MoreVoters get the voter role without being initial voters of the registry. Unless they
	// found a shard in an area, a restore places shards on them.
	MoreVoters []string
	// Apart prepares each node for its own host. The node gets copies of the keys that
	// it needs, and every private key is wrapped.
	Apart bool
}

// Node is one node of a plan.
type Node struct {
	// Peer holds the node's name, region and advertised addresses.
	config.Peer
	// Zone is the node's availability zone, if specified.
	Zone string
	// Config holds the listen addresses and any settings that the plan does not
	// determine.
	Config config.Config
}

// Folder is the directory that holds a cluster's files.
type Folder string

// Authority returns the CA's directory.
func (f Folder) Authority() string { return filepath.Join(string(f), "ca") }

// CA returns the path of the CA certificate.
func (f Folder) CA() string { return filepath.Join(f.Authority(), transport.CAFile) }

// Keys returns the files of the secrets that all nodes share.
func (f Folder) Keys() seeds.Files {
	keys := filepath.Join(string(f), "keys")
	return seeds.Files{
		Seeds: filepath.Join(keys, "seeds.json"), Tokens: filepath.Join(keys, "tokens.json"), Directory: filepath.Join(keys, "directory.json"),
	}
}

// Node returns the directory of a node.
func (f Folder) Node(name string) string { return filepath.Join(string(f), "nodes", name) }

// Config returns the path of a node's node.yaml.
func (f Folder) Config(name string) string { return filepath.Join(f.Node(name), "node.yaml") }

// Load returns the configuration that Prepare wrote for a node, to open its keys and its data
// directory. It ignores the environment, and the files that only the node's host has.
func (f Folder) Load(name string) (cfg config.Config, _ error) {
	text, err := textfile.ReadFile(f.Config(name))
	if err == nil {
		err = yamledit.Unmarshal(text, &cfg)
	}
	if err != nil {
		return cfg, fmt.Errorf("read the configuration of %s: %w", name, err)
	}
	for _, path := range []*string{&cfg.Data, &cfg.Identity.CA, &cfg.Identity.Cert, &cfg.Identity.Key, &cfg.Keys.Seeds, &cfg.Keys.Tokens, &cfg.Keys.Directory, &cfg.Keys.Authority} {
		if *path != "" && err == nil {
			*path, err = filepath.Abs(filepath.Join(f.Node(name), *path))
		}
	}
	err = errors.Join(err, cfg.Complete())
	return cfg, err
}

// Remove removes what Prepare made, and with it the nodes' data.
func (f Folder) Remove() error {
	return errors.Join(os.RemoveAll(f.Authority()), os.RemoveAll(filepath.Dir(f.Keys().Seeds)), os.RemoveAll(filepath.Dir(f.Node("any"))), os.RemoveAll(f.Identity()))
}

// IgnoreInGit keeps the directory's keys and tokens out of a repository that contains it.
func (f Folder) IgnoreInGit() error {
	if path := filepath.Join(string(f), ".gitignore"); missing(path) {
		return os.WriteFile(path, []byte("# This directory holds private keys and tokens.\n*\n"), 0o600)
	}
	return nil
}

// Cluster is a cluster whose files have been prepared. It is immutable.
type Cluster struct {
	Folder
	plan      Plan
	authority *transport.Authority
}

// Prepare creates all the files in f that the plan's nodes need to start.
func Prepare(f Folder, plan Plan, now time.Time) (*Cluster, error) {
	c := &Cluster{Folder: f, plan: plan}
	keys := f.Keys()
	if err := os.MkdirAll(filepath.Dir(keys.Seeds), 0o700); err != nil {
		return nil, fmt.Errorf("create the key directory: %w", err)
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

// copyKeys copies the keys that a node needs into its own directory.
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

// OpenAuthority loads the CA in dir, or creates one. A new CA's key is wrapped in the
// same way as the key file at the path like, or is not wrapped if like is empty.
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

// NewAuthority creates a CA that is valid for ten years.
func NewAuthority(cluster string, now time.Time) (*transport.Authority, error) {
	return transport.NewAuthority(AuthorityOf(cluster, now))
}

// AuthorityOf describes a new CA for a cluster.
func AuthorityOf(cluster string, now time.Time) transport.AuthorityConfig {
	return transport.AuthorityConfig{Cluster: cluster, NotBefore: now.Add(-Slack), NotAfter: now.Add(authorityLife)}
}

// Certify writes a new certificate for a node. A running node reloads it
// automatically.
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

// Issue issues a certificate for the node in cfg, valid for its public host name or IP
// address.
func Issue(authority *transport.Authority, cfg config.Config, now time.Time, life time.Duration) (*transport.Issued, error) {
	issue, err := CertificateOf(cfg, now, life)
	if err != nil {
		return nil, err
	}
	// Give the new certificate the same generation number as the existing one. A
	// revocation rejects all of a node's certificates below some generation, so a
	// lower number might already be revoked.
	if text, err := textfile.ReadUnchecked(cfg.Identity.Cert); err == nil && filepath.IsAbs(cfg.Identity.Cert) {
		if present, err := transport.ParseCertificates(text); err == nil {
			issue.Generation = transport.GenerationOf(present[0])
		}
	}
	return authority.Issue(issue)
}

// CertificateOf returns the certificate parameters for the node in cfg.
func CertificateOf(cfg config.Config, now time.Time, life time.Duration) (transport.IssueConfig, error) {
	issue := transport.IssueConfig{
		Identity:  transport.Identity{Cluster: cfg.Cluster, Region: cfg.Region, Node: cfg.Node, Role: transport.RoleNode},
		NotBefore: now.Add(-Slack), NotAfter: now.Add(life), Voter: cfg.HasRole(config.RoleVoter),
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

// Renew issues a new certificate and writes it to the files named in cfg. If the CA
// file already contains this CA, any other CAs in it are kept.
func Renew(authority *transport.Authority, cfg config.Config, now time.Time, life time.Duration) error {
	issued, err := Issue(authority, cfg, now, life)
	if err == nil {
		err = saveFirstKey(issued, cfg)
	}
	if err != nil {
		return err
	}
	if trusted, err := textfile.ReadUnchecked(cfg.Identity.CA); err == nil && bytes.Contains(trusted, issued.CAPEM) {
		issued.CAPEM = trusted
	}
	if path := cfg.Keys.Authority; path != "" { // a recovered cluster has a new CA
		key, err := authority.KeyPEM()
		if err == nil {
			err = secretfile.Write(path, key, cfg.Identity.Key)
		}
		if err != nil {
			return fmt.Errorf("save the CA key: %w", err)
		}
	}
	return issued.SaveAs(cfg.Identity.CA, cfg.Identity.Cert, cfg.Identity.Key)
}

// SaveIdentity writes a certificate, its key and its CAs to the files named in cfg.
func SaveIdentity(issued *transport.Issued, cfg config.Config) error {
	if err := saveFirstKey(issued, cfg); err != nil {
		return err
	}
	return issued.SaveAs(cfg.Identity.CA, cfg.Identity.Cert, cfg.Identity.Key)
}

// saveFirstKey creates a missing private key file, wrapped like the node's other keys.
func saveFirstKey(issued *transport.Issued, cfg config.Config) error {
	if !missing(cfg.Identity.Key) {
		return nil
	}
	return secretfile.Write(cfg.Identity.Key, issued.KeyPEM, cfg.Keys.Tokens)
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
	cfg.Registry.Voters, cfg.SlotsPerShard = p.voters(0), p.SlotsPerShard
	votes, more, inAreas := slices.Contains(p.AllVoters(), n.Node), slices.Contains(p.MoreVoters, n.Node), p.Areas() != nil
	founds := false
	for i := 1; i <= p.Shards; i++ {
		founds = founds || slices.Contains(p.voters(i), n.Node)
	}
	for i := 1; i <= p.Shards; i++ {
		voters := p.voters(i)
		homes := p.regions(voters)
		if inAreas {
			homes = p.regions(voters[:1])
		}
		cfg.Shards = append(cfg.Shards, config.Shard{ID: uint32(i), Home: homes[(i-1)%len(homes)], Voters: voters, Join: more && !founds})
	}
	votes, cfg.Registry.Join = votes || founds, cfg.Registry.Join || more
	cfg.Roles = []config.Role{config.RoleEdge}
	if votes {
		cfg.Roles = append(cfg.Roles, config.RoleVoter)
	} else {
		cfg.Backup, cfg.Analytics = config.Backup{}, config.Analytics{}
	}
	return cfg
}

// AllVoters returns the voters of the registry, followed by MoreVoters.
func (p Plan) AllVoters() []string { return slices.Concat(p.voters(0), p.MoreVoters) }

func (p Plan) voters(shard int) (names []string) {
	if p.Voters != nil {
		return p.Voters(shard)
	}
	for _, n := range p.Nodes {
		names = append(names, n.Node)
	}
	return names
}

// regions returns the regions of the named nodes, in plan order.
func (p Plan) regions(names []string) (regions []string) {
	for _, n := range p.Nodes {
		if slices.Contains(names, n.Node) && !slices.Contains(regions, n.Region) {
			regions = append(regions, n.Region)
		}
	}
	return regions
}

// Roots returns the CA pool for clients.
func (c *Cluster) Roots() *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(c.authority.CertPEM())
	return pool
}

// TokenBackdate is how far the clocks can be set back without invalidating a new token. It covers
// a clock that was set to any time zone's local time.
const TokenBackdate = 24 * time.Hour

// Tokens returns an issuer for operator and player tokens.
func (c *Cluster) Tokens() (token.Issuer, error) {
	keys, err := seeds.LoadTokens(c.Keys().Tokens)
	if err != nil {
		return token.Issuer{}, err
	}
	issuer, err := keys.Issuer(c.plan.Cluster, nil)
	issuer.Backdate = TokenBackdate
	return issuer, err
}
