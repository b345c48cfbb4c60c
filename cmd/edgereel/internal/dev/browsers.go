package dev

import (
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"path/filepath"
	"time"

	"github.com/edgereel/edgereel/internal/pages"
	"github.com/edgereel/edgereel/internal/provision"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/transport"
)

// browserCertificateLife is below the 14 days up to which browsers take a certificate by its hash.
const browserCertificateLife = 13 * 24 * time.Hour

// openToBrowsers gives a node of a plan an address for browsers.
func openToBrowsers(n *provision.Node, port int) {
	n.Browser = "https://" + address(port)
	n.Config.Browser = config.Browser{
		Address: address(port), Cert: filepath.Join("browser", transport.CertFile), Key: filepath.Join("browser", transport.KeyFile), OpenGames: []string{"*"},
	}
}

// certifyForBrowsers writes the certificates of those addresses, and gives the map with their hashes.
func certifyForBrowsers(f provision.Folder, plan provision.Plan, now time.Time) (pages.RegionMap, error) {
	m := pages.RegionMap{Cluster: plan.Cluster}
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
		})
	}
	return m, nil
}

// browserPorts finds a port for each node, in a row, that is none of their other ports.
func browserPorts(taken []ports) (first int, err error) {
	for {
		first, err = provision.FreePorts(len(taken))
		if err != nil || first+len(taken) <= taken[0].Public || first > taken[len(taken)-1].Admin {
			return first, err
		}
	}
}
