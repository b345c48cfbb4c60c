package provision

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/internal/yamledit"
	"github.com/edgereel/edgereel/node/config"
)

// StoredPlan returns the plan of a running cluster for its backup. The nodes get the settings of
// the given voter. The result is empty if a node has a separate mesh address, which no plan can express.
func StoredPlan(voter *config.Config, nodes []config.Peer, voters []string) ([]byte, error) {
	f := planFile{
		Cluster: voter.Cluster, Operators: voter.Operators, Approvals: voter.Approvals, Voters: voters, Backup: voter.Backup,
		Analytics: voter.Analytics.Inherited(), ReleaseChecks: voter.ReleaseChecks, Browser: planBrowser{OpenGames: voter.Browser.OpenGames},
		Hosts: hostSettingsOf(voter),
	}
	if slices.ContainsFunc(nodes, func(p config.Peer) bool { return p.Mesh != p.Public }) {
		return nil, nil
	}
	self, browser := voter.Self(), voter.Browser
	for _, p := range nodes {
		n := planNode{
			Node: p.Node, Region: p.Region, Area: p.Area, Address: p.Public, Browser: p.Browser,
			Listen: listenLike(voter.Addresses.Public, self.Public, p.Public, anyHost), Admin: listenLike(voter.Addresses.Admin, self.Public, p.Public, Loopback),
		}
		usual, _ := listenAt(p.Public) // a restore reports an invalid address
		if n.Listen == usual.Public {
			n.Listen = ""
		}
		if n.Admin == usual.Admin {
			n.Admin = ""
		}
		if p.Browser != "" {
			n.BrowserListen = listenLike(browser.Address, hostPortOf(self.Browser), hostPortOf(p.Browser), anyHost)
			f.Browser.GamesURL, f.Browser.Cert, f.Browser.Key = browser.GamesURL, cmp.Or(browser.Cert, "browser.pem"), cmp.Or(browser.Key, "browser-key.pem")
		}
		f.Nodes = append(f.Nodes, n)
	}
	return yaml.Marshal(f)
}

const anyHost = "0.0.0.0"

// listenLike returns where the node that is advertised at other listens, given that the one at
// advertised listens on listen. fallback replaces an address that only the lost host had.
func listenLike(listen, advertised, other, fallback string) string {
	host, port := splitAddress(listen)
	ownHost, ownPort := splitAddress(advertised)
	otherHost, otherPort := splitAddress(other)
	if port == 0 || ownPort == 0 || otherPort == 0 {
		return ""
	}
	ip, _ := netip.ParseAddr(host) // a name is neither of the kinds below
	if _, err := netip.ParseAddr(otherHost); host == ownHost && err == nil {
		host = otherHost
	} else if host != "" && host != "localhost" && !ip.IsLoopback() && !ip.IsUnspecified() {
		host = fallback
	}
	// Any other port is a fixed one, such as that of a container.
	if port == ownPort || port == ownPort+1 || ownHost == otherHost && ip.IsLoopback() {
		port += otherPort - ownPort
	}
	return net.JoinHostPort(host, strconv.Itoa(port))
}

// splitAddress returns the port 0 for an invalid address.
func splitAddress(address string) (host string, port int) {
	host, text, _ := net.SplitHostPort(address)
	port, _ = strconv.Atoi(text)
	return host, port
}

func hostPortOf(origin string) string {
	u, err := url.Parse(origin)
	if err != nil || origin == "" {
		return ""
	}
	return net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "443"))
}

// ParseStoredPlan reads the result of StoredPlan for a cluster with a new ID. It returns that
// plan's text even if it is invalid, so that an administrator can correct it.
func ParseStoredPlan(stored []byte, cluster string) (plan Plan, text []byte, err error) {
	var f planFile
	if err := yamledit.Unmarshal(stored, &f); err != nil {
		return plan, stored, fmt.Errorf("read the plan in the backup: %w", err)
	}
	f.Cluster = cluster
	if text, err = yaml.Marshal(f); err == nil {
		plan, err = parsePlan("the plan in the backup", text, true)
	}
	return plan, text, err
}
