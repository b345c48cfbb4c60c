package dev

import (
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"path/filepath"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/web/pages"
)

// browserCertificateLife must stay below 14 days, the longest validity for which
// browsers accept a WebTransport certificate by its hash.
const browserCertificateLife = 13 * 24 * time.Hour

// openToBrowsers adds a listener for browsers to a node's provisioning plan.
func openToBrowsers(n *provision.Node, port int) {
	n.Browser = "https://" + address(port)
	n.Config.Browser = config.Browser{
		Address: address(port), Cert: filepath.Join("browser", transport.CertFile), Key: filepath.Join("browser", transport.KeyFile), OpenGames: []string{"*"},
		GamesURL: n.Config.Browser.GamesURL,
	}
}

// certifyForBrowsers issues a browser certificate for each node and returns a region
// map with the certificate hashes.
func certifyForBrowsers(f provision.Folder, plan provision.Plan, now time.Time) (pages.RegionMap, error) {
	m := pages.RegionMap{Cluster: plan.Cluster, ServedBy: pages.Voter}
	authority, err := transport.LoadAuthority(f.Authority())
	if err != nil {
		return m, err
	}
	for _, n := range plan.Nodes {
		issued, err := authority.Issue(transport.IssueConfig{
			Identity:  transport.Identity{Region: n.Region, Node: n.Node, Role: transport.RoleNode},
			NotBefore: now.Add(-time.Hour), NotAfter: now.Add(browserCertificateLife),
		})
		if err == nil {
			err = issued.Save(filepath.Join(f.Node(n.Node), "browser"))
		}
		if err != nil {
			return m, err
		}
		block, _ := pem.Decode(issued.CertPEM)
		m.Nodes = append(m.Nodes, pages.Node{
			Name: n.Node, Region: n.Region, URL: n.Browser, StreamURL: n.Browser + transport.WebTransportPath, CertificateHash: fmt.Sprintf("%x", sha256.Sum256(block.Bytes)),
			Role: pages.Voter,
		})
	}
	return m, nil
}

// browserPorts finds consecutive free ports, one per node, and returns the first. It
// avoids the range already assigned to the nodes' public and admin ports.
func browserPorts(taken []ports) (first int, err error) {
	for {
		first, err = provision.FreePorts(len(taken))
		if err != nil || first+len(taken) <= taken[0].Public || first > taken[len(taken)-1].Admin {
			return first, err
		}
	}
}
