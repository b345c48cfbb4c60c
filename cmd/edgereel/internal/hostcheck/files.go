package hostcheck

import (
	"fmt"
	"math"
	"time"

	"github.com/edgereel/edgereel/cmd/edgereel/internal/finding"
	"github.com/edgereel/edgereel/internal/trust"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/transport"
)

// soon is when the alert for the end of a certificate comes.
const soon = 21 * 24 * time.Hour

func credentials(cfg config.Config) (*transport.Credentials, error) {
	keys, err := trust.Open(&cfg, time.Now, nil)
	if err != nil { // the check of the keys says so
		return transport.LoadCredentials(transport.LoadConfig{
			CAFile: cfg.Identity.CA, CertFile: cfg.Identity.Cert, KeyFile: cfg.Identity.Key, Cluster: cfg.Cluster, Role: transport.RoleNode,
		})
	}
	err = keys.ReadIdentity()
	return keys.View().Credentials, err
}

func certificate(cfg config.Config, now time.Time) finding.Finding {
	const check, renew = "certificate", "`edgereel cluster certificate` issues the next one"
	creds, err := credentials(cfg)
	if err != nil {
		return finding.Fail(check, err.Error(), unlessWrapped(err, renew))
	}
	if is := creds.Identity(); is.Node != cfg.Node || is.Region != cfg.Region {
		return finding.Fail(check, fmt.Sprintf("it is that of node %s in region %s, and this is node %s in region %s", is.Node, is.Region, cfg.Node, cfg.Region),
			"bring the folder that was made for this node, or issue it a certificate: `edgereel cluster certificate`")
	}
	left := creds.NotAfter().Sub(now)
	says := fmt.Sprintf("good for %.0f more days", math.Floor(left.Hours()/24))
	if left < soon {
		return finding.Warn(check, says, renew)
	}
	return finding.Good(check, says)
}

func keys(cfg config.Config) finding.Finding {
	const check = "keys"
	if _, err := trust.Open(&cfg, time.Now, nil); err != nil {
		return finding.Fail(check, err.Error(), unlessWrapped(err, "bring the files that were made for this node: all nodes of a cluster share the keys in them"))
	}
	return finding.Good(check, "readable for this user alone")
}
