package hostcheck

import (
	"fmt"
	"math"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/transport"
)

// soon is how long before a certificate's expiry the check starts to warn. The
// Prometheus alert uses the same threshold.
const soon = 21 * 24 * time.Hour

func credentials(cfg config.Config) (*transport.Credentials, error) {
	keys, err := keystore.Open(&cfg, time.Now, nil)
	if err != nil { // the keys check reports this error
		return transport.LoadCredentials(transport.LoadConfig{
			CAFile: cfg.Identity.CA, CertFile: cfg.Identity.Cert, KeyFile: cfg.Identity.Key, Cluster: cfg.Cluster, Role: transport.RoleNode,
		})
	}
	err = keys.ReadIdentity()
	return keys.View().Credentials, err
}

func certificate(cfg config.Config, now time.Time) finding.Finding {
	const check, renew = "certificate", "issue a new certificate with `edgereel cluster certificate`"
	creds, err := credentials(cfg)
	if err != nil {
		return finding.Fail(check, err.Error(), unlessWrapped(err, renew))
	}
	if is := creds.Identity(); is.Node != cfg.Node || is.Region != cfg.Region {
		return finding.Fail(check, fmt.Sprintf("issued to node %s in region %s, but this is node %s in region %s", is.Node, is.Region, cfg.Node, cfg.Region),
			"copy the directory that was generated for this node, or issue a certificate with `edgereel cluster certificate`")
	}
	left := creds.NotAfter().Sub(now)
	says := fmt.Sprintf("valid for %.0f more days", math.Floor(left.Hours()/24))
	if left < soon {
		return finding.Warn(check, says, renew)
	}
	return finding.Good(check, says)
}

func keys(cfg config.Config) finding.Finding {
	const check = "keys"
	if _, err := keystore.Open(&cfg, time.Now, nil); err != nil {
		return finding.Fail(check, err.Error(), unlessWrapped(err, "copy the key files that were generated for this node: all nodes of a cluster must have the same keys"))
	}
	return finding.Good(check, "readable only by this user")
}
