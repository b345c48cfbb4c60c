package provision

import (
	"bytes"
	"crypto/tls"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/transport"
)

// fivePlan has five voters as 2+2+1, and an edge.
func fivePlan() Plan {
	p := Plan{Cluster: "prod", Shards: 4, Voters: func(int) []string { return []string{"a1", "a2", "b1", "b2", "c1"} }}
	for _, name := range []string{"a1", "a2", "b1", "b2", "c1", "d1"} {
		addr := name + ".example:7443"
		p.Nodes = append(p.Nodes, Node{
			Peer:   config.Peer{Node: name, Region: name[:1], Mesh: addr, Public: addr},
			Config: config.Config{Addresses: config.Addresses{Public: "0.0.0.0:7443", Admin: "127.0.0.1:7444"}},
		})
	}
	return p
}

// What is made can be used, and what is there stays.
func TestPrepare(t *testing.T) {
	dir, now := t.TempDir(), time.Now()
	c, err := Prepare(Folder(dir), fivePlan(), now)
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range fivePlan().Nodes {
		cfg, err := config.LoadWith(c.Config(n.Node), nil)
		if err != nil {
			t.Fatal(err)
		}
		if edge := n.Node == "d1"; cfg.HasRole(config.RoleVoter) == edge || len(cfg.Votes()) == 0 != edge {
			t.Errorf("%s has roles %v", n.Node, cfg.Roles)
		}
		var homes []string
		for _, s := range cfg.Shards {
			homes = append(homes, s.Home)
		}
		if !slices.Equal(homes, []string{"a", "b", "c", "a"}) {
			t.Errorf("homes %v", homes)
		}
	}
	secrets := map[string]string{}
	err = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if name := entry.Name(); err == nil && info.Mode().Perm() != 0o600 && name != transport.CAFile && name != transport.CertFile {
			t.Errorf("%s has mode %v", path, info.Mode())
		}
		if !strings.Contains(path, "nodes") {
			text, err := os.ReadFile(path)
			secrets[path] = string(text)
			return err
		}
		return err
	})
	if err != nil || len(secrets) != 5 {
		t.Fatalf("%d files beside the nodes', %v", len(secrets), err)
	}
	if c, err = Prepare(Folder(dir), fivePlan(), now); err != nil {
		t.Fatal(err)
	}
	for path, before := range secrets {
		if text, err := os.ReadFile(path); err != nil || string(text) != before {
			t.Errorf("%s does not stay: %v", path, err)
		}
	}

	if err := c.Certify("b1", now, time.Hour); err != nil {
		t.Fatal(err)
	}
	creds, err := transport.LoadCredentials(transport.LoadConfig{Dir: c.Node("b1"), Cluster: "prod"})
	if err != nil || creds.NotAfter().Sub(now) > time.Hour || creds.Identity().Node != "b1" {
		t.Errorf("credentials of %v until %v: %v", creds.Identity(), creds.NotAfter(), err)
	}
	if err := c.Certify("b3", now, time.Hour); err == nil {
		t.Error("a node that is not there gets a certificate")
	}
}

// A new certificate is for the name that players use, and takes no trust away.
func TestRenew(t *testing.T) {
	now := time.Now()
	c, err := Prepare(Folder(t.TempDir()), fivePlan(), now)
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := config.LoadWith(c.Config("a1"), nil)
	if err != nil {
		t.Fatal(err)
	}
	next, err := OpenAuthority(filepath.Join(t.TempDir(), "next"), "prod", now, "")
	if err != nil {
		t.Fatal(err)
	}
	both := append(next.CertPEM(), c.authority.CertPEM()...)
	if err := os.WriteFile(cfg.Identity.CA, both, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, authority := range []*transport.Authority{c.authority, next} {
		if err := Renew(authority, cfg, now, time.Hour); err != nil {
			t.Fatal(err)
		}
		if trusted, err := os.ReadFile(cfg.Identity.CA); err != nil || !bytes.Equal(trusted, both) {
			t.Errorf("it trusts %s, %v", trusted, err)
		}
		leaf, err := tls.LoadX509KeyPair(cfg.Identity.Cert, cfg.Identity.Key)
		if err != nil {
			t.Fatal(err)
		}
		if err := leaf.Leaf.VerifyHostname("a1.example"); err != nil {
			t.Error(err)
		}
	}
}
