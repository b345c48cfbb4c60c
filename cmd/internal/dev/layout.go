package dev

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/edgereel/edgereel/api/dsse"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/cmd/internal/nodecmd"
	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/devname"
	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/releases"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/web/pages"
)

// site is one of the three demo regions, with its node and demo player.
type site struct {
	node, region, player string
}

var sites = [...]site{
	{"eu-west-1", "eu-west", "demo-eu"},
	{"us-east-1", "us-east", "demo-us"},
	{"ap-south-1", "ap-south", "demo-ap"},
}

const (
	operatorID = "demo"
	// studioID is the studio that the dev cluster's user acts as. It owns the built-in
	// games, so the user can push new versions of them.
	studioID  = releases.BuiltinStudio
	studioKey = "studio.key"
	currency  = "EUR"
	stateFile = "dev.json"
)

// state is the content of dev.json, which persists between runs.
type state struct {
	Version int     `json:"version"`
	Cluster string  `json:"cluster"`
	Ports   []ports `json:"ports"`
	// Shards is 0 for one shard per region.
	Shards int `json:"shards,omitempty"`
}

// ports holds one node's public port (UDP and TCP) and admin port (TCP).
type ports struct {
	Public int `json:"public"`
	Admin  int `json:"admin"`
}

// layout describes the files and addresses of a dev cluster.
type layout struct {
	*provision.Cluster
	dir       string
	state     state
	network   network
	configure func(*config.Config) // may be nil
	// regions lists the node addresses that browsers connect to.
	regions pages.RegionMap
}

// Front starts a proxy for the node that listens on the given address, and returns the
// proxy's address.
type Front func(node string, listens netip.AddrPort) (netip.AddrPort, error)

// network holds the emulated latency and the proxies between the nodes.
type network struct {
	rtt   []roundTrip
	front Front
	// reach holds each node's advertised address.
	reach [len(sites)]string
}

// openFronts starts the proxies, if any, and sets the advertised addresses.
func (l *layout) openFronts() error {
	for i, s := range sites {
		l.network.reach[i] = l.public(i)
		if l.network.front == nil {
			continue
		}
		listens, err := netip.ParseAddrPort(l.public(i))
		if err == nil {
			listens, err = l.network.front(s.node, listens)
		}
		if err != nil {
			return fmt.Errorf("start the proxy for %s: %w", s.node, err)
		}
		l.network.reach[i] = listens.String()
	}
	return nil
}

func (l layout) nodeDir(i int) string    { return l.Node(sites[i].node) }
func (l layout) configFile(i int) string { return l.Config(sites[i].node) }
func (l layout) logFile(i int) string    { return filepath.Join(l.nodeDir(i), "node.log") }
func (l layout) pidFile(i int) string    { return filepath.Join(l.nodeDir(i), "data", nodecmd.PIDFile) }

func (l layout) operatorFile() string { return filepath.Join(l.dir, clusterfile.DevOperatorFile) }
func (l layout) clusterFile() string  { return filepath.Join(l.dir, "cluster.json") }
func (l layout) studioKey() string    { return filepath.Join(l.dir, "keys", studioKey) }

func (l layout) public(i int) string { return address(l.state.Ports[i].Public) }
func (l layout) admin(i int) string  { return address(l.state.Ports[i].Admin) }

func address(port int) string { return provision.Loopback + ":" + strconv.Itoa(port) }

// prepare creates any missing files in dir and keeps the existing ones. If basePort is
// 0, it reuses the saved ports, or chooses free ones on the first run. shards is the
// value of --shards.
func prepare(dir string, basePort, shards int, now time.Time, network network, configure func(*config.Config)) (layout, error) {
	l := layout{dir: dir, network: network, configure: configure}
	if err := l.loadState(basePort, shards); err != nil {
		return l, err
	}
	// A leftover cluster.json would make scripts think that the cluster is ready.
	if err := os.Remove(l.clusterFile()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return l, fmt.Errorf("remove the last run's cluster.json: %w", err)
	}
	if err := l.openFronts(); err != nil {
		return l, err
	}
	browserPort, err := browserPorts(l.state.Ports)
	if err != nil {
		return l, err
	}
	backup, err := l.prepareBackup()
	if err != nil {
		return l, err
	}
	plan := l.plan(browserPort, backup)
	if l.Cluster, err = provision.Prepare(provision.Folder(dir), plan, now); err != nil {
		return l, err
	}
	if l.regions, err = certifyForBrowsers(l.Folder, plan, now); err != nil {
		return l, err
	}
	return l, l.makeStudioKey()
}

func (l *layout) loadState(basePort, shards int) error {
	if shards != 0 && (shards < len(sites) || shards > provision.MaxShards) {
		return fmt.Errorf("--shards must be between %d and %d", len(sites), provision.MaxShards)
	}
	path := filepath.Join(l.dir, stateFile)
	text, err := bounded.ReadFile(path, bounded.TextBytes)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return l.newState(path, basePort, shards)
	case err != nil:
		return fmt.Errorf("read %s: %w", stateFile, err)
	}
	if err := json.Unmarshal(text, &l.state); err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	if l.state.Version != 1 || len(l.state.Ports) != len(sites) {
		return fmt.Errorf("%s is not compatible with this build; use --fresh to create a new cluster, which deletes all balances", path)
	}
	if has := max(l.state.Shards, len(sites)); shards != 0 && shards != has {
		return fmt.Errorf("this cluster was created with %d shards; remove --shards, or use --fresh to create a new cluster, which deletes all balances", has)
	}
	if basePort != 0 {
		l.state.Ports = portsFrom(basePort)
		return l.saveState(path)
	}
	return nil
}

func (l *layout) newState(path string, basePort, shards int) (err error) {
	l.state = state{Version: 1, Cluster: devname.New(), Shards: shards}
	if basePort == 0 {
		if basePort, err = provision.FreePorts(2 * len(sites)); err != nil {
			return fmt.Errorf("%w; choose some with --base-port", err)
		}
	}
	l.state.Ports = portsFrom(basePort)
	return l.saveState(path)
}

func (l *layout) saveState(path string) error {
	text, err := json.MarshalIndent(l.state, "", "  ")
	if err == nil {
		err = durable.WriteFile(path, append(text, '\n'), 0o600)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", stateFile, err)
	}
	return nil
}

func missing(path string) bool {
	_, err := os.Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// makeStudioKey generates the default signing key for `studio push`, unless the key
// file exists.
func (l *layout) makeStudioKey() error {
	path := l.studioKey()
	if !missing(path) {
		return nil
	}
	_, private, err := ed25519.GenerateKey(rand.Reader)
	if err == nil {
		err = dsse.WritePrivate(path, private)
	}
	if err != nil {
		return fmt.Errorf("make the studio's key: %w", err)
	}
	return nil
}

// plan returns the provisioning plan for three voters.
func (l *layout) plan(browserPort int, backup config.Backup) provision.Plan {
	p := provision.Plan{Cluster: l.state.Cluster, Shards: len(sites)}
	if shards := l.state.Shards; shards != 0 {
		p.Shards, p.SlotsPerShard = shards, provision.SlotsPerShard(shards)
	}
	for i, s := range sites {
		n := s.plan(l.network.reach[i], l.public(i), l.admin(i))
		n.Config.Backup = backup
		n.Config.Emulation.Delays = delays(l.network.rtt, s)
		if l.configure != nil {
			l.configure(&n.Config)
		}
		openToBrowsers(&n, browserPort+i)
		p.Nodes = append(p.Nodes, n)
	}
	return p
}

// plan returns the provisioning plan for the site's node.
func (s site) plan(reach, public, admin string) provision.Node {
	return provision.Node{Peer: config.Peer{Node: s.node, Region: s.region, Mesh: reach, Public: reach}, Config: config.Config{
		Addresses: config.Addresses{Public: public, Admin: admin},
		Operators: []config.Operator{{ID: operatorID, Jurisdiction: "demo"}},
		Approvals: config.ApprovalsByName, // one person tries a sandbox
		CORS:      config.CORS{AllowedOrigins: []string{"http://localhost:*", "http://127.0.0.1:*", "http://localhost", "https://localhost:*"}},
		Limits:    config.Limits{RTPMargin: "0.1"}, // a wide margin lets the release checks finish in seconds
		// A dev cluster enables fault injection whenever the build supports it.
		Faults: config.Faults{Enabled: config.TakesFaults},
	}}
}
