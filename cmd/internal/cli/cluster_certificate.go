package cli

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/transport"
)

// clusterCertificate is `edgereel cluster certificate`.
type clusterCertificate struct {
	Config       string        `help:"The node's configuration file, which names the files to write." required:"" placeholder:"FILE" type:"path"`
	Authority    string        `help:"Directory of the cluster's CA (default: the CA key on this voter's disk)." placeholder:"DIR" type:"path"`
	For          time.Duration `help:"Validity period of the certificate (default 90 days)." placeholder:"DURATION"`
	NewAuthority bool          `help:"After cluster recover: first create a CA for the new cluster. The old CA is kept next to it."`
	JSON         bool          `help:"Print JSON, see docs/cli-json.md."`
}

// certificateReport is the --json output of cluster certificate.
type certificateReport struct {
	Schema      int    `json:"schema"`
	Cluster     string `json:"cluster"`
	Node        string `json:"node"`
	File        string `json:"file"`
	ExpiresAtMS int64  `json:"expires_at_ms"`
	Kept        string `json:"kept"` // the directory to which the old CA was moved; empty if the CA was not replaced
}

func (*clusterCertificate) Help() string {
	return `Issues a certificate and a new private key for one node, using the name, region and
public address in its node.yaml. Copy the files to the node's host; a running node
loads them within 10 s. If the voters have keys.authority configured, the node
renews its certificate automatically, with the same validity period.

If the cluster was stopped until its certificates expired, run this command without
--authority on each voter's host. That also works after a CA rotation.

Operators, studios and auditors use tokens instead: see edgereel cluster issue-token.

Exit codes: 0 issued, 1 rejected (nothing was written), 2 usage.

Examples:
  edgereel cluster certificate --config prod/nodes/eu-west-1/node.yaml --authority prod/ca
  edgereel cluster certificate --config node.yaml --authority ca --for 720h --json | jq .expires_at_ms`
}

// Run issues the certificate.
func (c *clusterCertificate) Run(ctx context.Context, std *streams) error {
	if c.NewAuthority && c.Authority == "" {
		return usage("--new-authority requires --authority DIR")
	}
	life, err := lifeOf(c.For)
	if err != nil {
		return err
	}
	cfg, err := config.Read(c.Config)
	if err != nil {
		return err
	}
	if cfg.Identity.CA == "" || cfg.Identity.Cert == "" || cfg.Identity.Key == "" {
		return fmt.Errorf("%s names no certificate files: add identity: {ca: ca.pem, cert: node.pem, key: node-key.pem}", c.Config)
	}
	now := time.Now()
	kept, err := c.issue(ctx, cfg, now, life)
	if err != nil {
		return err
	}
	warnOfOtherOwner(std.err, filepath.Dir(cfg.Identity.Key))
	report := certificateReport{1, cfg.Cluster, cfg.Node, cfg.Identity.Cert, now.Add(life).UnixMilli(), kept}
	if c.JSON {
		return printJSON(std.out, report)
	}
	if kept != "" {
		fmt.Fprintf(std.out, "%s is now the CA of cluster %s; the old CA was moved to %s\n", c.Authority, cfg.Cluster, kept)
	}
	_, err = fmt.Fprintf(std.out, "%s has a certificate for cluster %s, valid until %s: %s\n", report.Node, report.Cluster, timeOf(report.ExpiresAtMS), report.File)
	return err
}

// issue writes the node's files. If it replaced the CA, it returns the old CA's directory.
func (c *clusterCertificate) issue(ctx context.Context, cfg config.Config, now time.Time, life time.Duration) (kept string, err error) {
	keys, keysErr := keystore.Open(&cfg, func() time.Time { return now }, nil)
	if c.Authority == "" {
		if keysErr != nil {
			return "", fmt.Errorf("%w: run this command on the voter's host, or pass --authority DIR", keysErr)
		}
		issued, err := keys.Reissue(life)
		if err != nil {
			return "", err
		}
		noteChange(ctx)
		return "", provision.SaveIdentity(issued, cfg)
	}
	authority, kept, err := c.authority(ctx, cfg.Cluster, now)
	if err != nil {
		return "", err
	}
	// Check that the node still trusts this CA. Skip the check if the node's keys
	// cannot be read on this machine.
	if keysErr == nil && !keys.View().Trusts(authority) {
		return "", fmt.Errorf("the cluster has replaced the CA in %s: for a voter, omit --authority; for an edge, use `edgereel cluster invite`", c.Authority)
	}
	noteChange(ctx) // Renew writes several files
	return kept, provision.Renew(authority, cfg, now, life)
}

// lifeOf returns the validity period given by --for, or the default period if --for is
// not set.
func lifeOf(flag time.Duration) (time.Duration, error) {
	if flag == 0 {
		return provision.CertificateLife, nil
	}
	if flag < time.Second {
		return 0, usage("--for %s is too short: use at least 1s, for example 720h", flag)
	}
	return flag, nil
}

// authority loads the cluster's CA. If the stored CA belongs to another cluster and
// --new-authority is set, it creates a new CA. In that case it moves the old CA to
// another directory, and also returns that directory's path.
func (c *clusterCertificate) authority(ctx context.Context, cluster string, now time.Time) (authority *transport.Authority, kept string, err error) {
	authority, err = transport.LoadAuthority(c.Authority)
	switch {
	case err != nil || authority.Cluster() == cluster:
		return authority, "", err
	case !c.NewAuthority:
		return nil, "", fmt.Errorf("%s is the CA of cluster %s, but %s is for cluster %s: correct one of them, or add --new-authority if the cluster was recovered under this id",
			c.Authority, authority.Cluster(), c.Config, cluster)
	}
	kept = c.Authority + ".of-" + authority.Cluster()
	fresh, err := os.MkdirTemp(filepath.Dir(c.Authority), filepath.Base(c.Authority)+".new-")
	if err == nil {
		defer func() { _ = os.RemoveAll(fresh) }() // it is gone after a success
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
		return nil, "", fmt.Errorf("replace the CA: %w", err)
	}
	return authority, kept, nil
}
