package cli

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/edgereel/edgereel/internal/keystore"
	"github.com/edgereel/edgereel/internal/provision"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/transport"
)

// clusterCertificate is `edgereel cluster certificate`.
type clusterCertificate struct {
	Config       string        `help:"The configuration of the node, which names the files to write." required:"" placeholder:"FILE" type:"path"`
	Authority    string        `help:"Folder of the cluster's authority." required:"" placeholder:"DIR" type:"path"`
	For          time.Duration `help:"How long it is good for (default 90 days)." placeholder:"DURATION"`
	NewAuthority bool          `help:"After cluster recover: make the authority of the new cluster first, and keep the old one beside it."`
	JSON         bool          `help:"Print JSON, see docs/cli-json.md."`
}

// certificateReport is --json of cluster certificate.
type certificateReport struct {
	Schema      int    `json:"schema"`
	Cluster     string `json:"cluster"`
	Node        string `json:"node"`
	File        string `json:"file"`
	ExpiresAtMS int64  `json:"expires_at_ms"`
	Kept        string `json:"kept"` // where the old authority lies, empty if none was replaced
}

// Help is shown by --help.
func (*clusterCertificate) Help() string {
	return `Issues a certificate with a new private key for one node, under its name, region and
public address in its node.yaml. Bring the files to the node's host: a running node takes
them within 10 s. Nodes renew their certificates by themselves where voters have
keys.authority, each for as long as this one is good.

Operators, studios and auditors have no certificates but tokens: edgereel cluster token.

Exit codes: 0 issued, 1 refused and nothing is written, 2 usage.

Examples:
  edgereel cluster certificate --config prod/nodes/eu-west-1/node.yaml --authority prod/ca
  edgereel cluster certificate --config node.yaml --authority ca --for 720h --json | jq .expires_at_ms`
}

// Run issues the certificate.
func (c *clusterCertificate) Run(ctx context.Context, std *streams) error {
	life, err := lifeOf(c.For)
	if err != nil {
		return err
	}
	cfg, err := config.Read(c.Config)
	if err != nil {
		return err
	}
	if cfg.Identity.CA == "" || cfg.Identity.Cert == "" || cfg.Identity.Key == "" {
		return fmt.Errorf("%s names no files for the certificate: write identity: {ca: ca.pem, cert: node.pem, key: node-key.pem} there", c.Config)
	}
	now := time.Now()
	authority, kept, err := c.authority(ctx, cfg.Cluster, now)
	if err != nil {
		return err
	}
	// Keys that cannot be read here say nothing against the authority.
	if keys, err := keystore.Open(&cfg, time.Now, nil); err == nil && !keys.View().Trusts(authority) {
		return fmt.Errorf("the cluster has replaced the authority in %s: `edgereel cluster invite` gives the node a certificate of the present one", c.Authority)
	}
	noteChange(ctx) // Renew writes several files
	if err := provision.Renew(authority, cfg, now, life); err != nil {
		return err
	}
	report := certificateReport{1, cfg.Cluster, cfg.Node, cfg.Identity.Cert, now.Add(life).UnixMilli(), kept}
	if c.JSON {
		return printJSON(std.out, report)
	}
	if kept != "" {
		fmt.Fprintf(std.out, "%s is the authority of cluster %s now, the old one is kept as %s\n", c.Authority, cfg.Cluster, kept)
	}
	_, err = fmt.Fprintf(std.out, "%s has a certificate of cluster %s until %s: %s\n", report.Node, report.Cluster, timeOf(report.ExpiresAtMS), report.File)
	return err
}

// lifeOf is a flag's time, or the usual one.
func lifeOf(flag time.Duration) (time.Duration, error) {
	if flag == 0 {
		return provision.CertificateLife, nil
	}
	if flag < time.Second {
		return 0, usage("--for %s is no time to live; write it like 720h", flag)
	}
	return flag, nil
}

// authority is that of the node's cluster. kept is where the one lies that it replaces.
func (c *clusterCertificate) authority(ctx context.Context, cluster string, now time.Time) (authority *transport.Authority, kept string, err error) {
	authority, err = transport.LoadAuthority(c.Authority)
	switch {
	case err != nil || authority.Cluster() == cluster:
		return authority, "", err
	case !c.NewAuthority:
		return nil, "", fmt.Errorf("%s is the authority of cluster %s, and %s is for cluster %s: correct one of them, or add --new-authority if the cluster was recovered under this id",
			c.Authority, authority.Cluster(), c.Config, cluster)
	}
	fresh := c.Authority + ".new"
	kept = c.Authority + ".of-" + authority.Cluster()
	if err = os.RemoveAll(fresh); err == nil { // what an earlier attempt left
		authority, err = provision.OpenAuthority(fresh, cluster, now, filepath.Join(c.Authority, transport.CAKeyFile))
	}
	if err == nil {
		err = os.Rename(c.Authority, kept)
	}
	if err == nil {
		noteChange(ctx)
		err = os.Rename(fresh, c.Authority)
	}
	if err != nil {
		return nil, "", fmt.Errorf("replace the authority: %w", err)
	}
	return authority, kept, nil
}
