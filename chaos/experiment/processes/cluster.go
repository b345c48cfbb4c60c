package processes

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/chaos/links"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// Config describes a cluster.
type Config struct {
	// Name is the cluster's name. Dir is its directory, which must be empty or not
	// exist.
	Name, Dir string
	// Executable is the node's binary.
	Executable string
	Regions    []string
	Nodes      []int
	Shards     int
	// Faults enables fault injection, which requires a binary built with -tags faults.
	Faults bool
	// RTPMargin sets limits.rtp_margin in node.yaml. If it is empty, the setting is
	// omitted.
	RTPMargin string
	// Apart gives each node its own encrypted key files and gives the voters the CA
	// key, as `cluster init` does.
	Apart bool
	// Spread places the voters of different shards on different nodes where possible.
	// By default all shards have the same voters. See scenario.Target.
	Spread bool
	// Areas lists the regions of each area, if the cluster has any. Every node then votes, and the
	// operator is in the area of the first region.
	Areas map[string][]string
	// Spares reserves one more host in each region. See [Cluster.Spares].
	Spares bool
	// TCP lets players also connect over TCP. Injected network faults do not affect
	// TCP connections.
	TCP bool
	// Collector is the URL that all traces are exported to. If empty, none are
	// exported.
	Collector string
	// SeamlessWallets sets seamless_wallets in node.yaml.
	SeamlessWallets []config.SeamlessWallet
	// GamesURL sets browser.games_url in node.yaml.
	GamesURL string
	// Backup sets backup in node.yaml.
	Backup config.Backup
	// Rand is the source of randomness for the link proxy.
	Rand   *rand.Rand
	Logger *slog.Logger
}

// Cluster is a set of node processes and the proxy between them. mu guards the fields
// after it.
type Cluster struct {
	cfg     Config
	members []*member
	links   *links.Links
	issuer  token.Issuer
	made    *provision.Cluster
	http    *http.Client
	exits   sync.WaitGroup
	pipes   pipes

	mu    sync.Mutex
	nodes map[string]*Process
	// builds overrides cfg.Executable for individual nodes.
	builds map[string]string
}

// New writes the cluster's files and starts every node. Use Await to wait until the
// nodes are ready.
func New(cfg Config) (_ *Cluster, err error) {
	if entries, err := os.ReadDir(cfg.Dir); err == nil && len(entries) > 0 {
		return nil, fmt.Errorf("%s is not empty: choose a new directory", cfg.Dir)
	}
	if cfg.Dir, err = filepath.Abs(cfg.Dir); err != nil {
		return nil, fmt.Errorf("resolve the cluster directory: %w", err)
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	cfg.Shards = max(cfg.Shards, 1)
	c := &Cluster{cfg: cfg, nodes: map[string]*Process{}, builds: map[string]string{}, http: &http.Client{Timeout: time.Second}}
	if c.members, err = plan(cfg); err != nil {
		return nil, err
	}
	listen := func(addr string) (net.PacketConn, error) { return net.ListenPacket("udp", addr) } //nolint:noctx // binding a local address does not wait
	c.links = links.New(links.Config{
		Listen: func() (net.PacketConn, error) { return listen(provision.Loopback + ":0") }, Rand: cfg.Rand, Logger: cfg.Logger,
		ListenFront: func(node string) (net.PacketConn, error) {
			m, err := c.member(node)
			if err != nil {
				return nil, err
			}
			return listen(m.front.String())
		},
	})
	defer func() {
		if err != nil {
			err = errors.Join(err, c.Close())
		}
	}()
	for _, m := range c.members {
		if _, err = c.links.Add(m.name, m.real); err != nil {
			return nil, err
		}
	}
	if cfg.TCP {
		for _, m := range c.members {
			if err = c.pipes.open(m.front.String(), m.real.String()); err != nil {
				return nil, err
			}
		}
	}
	if err = c.files(); err != nil {
		return nil, err
	}
	for _, m := range c.members {
		start := c.Start
		if m.spare {
			start = c.links.Shut // its port stays closed until it has joined
		}
		if err = start(m.name); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// Names lists the nodes, in order of region.
func (c *Cluster) Names() []string {
	names := make([]string, 0, len(c.members))
	for _, m := range c.members {
		names = append(names, m.name)
	}
	return names
}

// Links returns the proxy that carries the traffic of nodes and players.
func (c *Cluster) Links() *links.Links { return c.links }

// ClientNodes returns the nodes with the addresses that clients use.
func (c *Cluster) ClientNodes() []client.Node {
	var nodes []client.Node
	for _, m := range c.members {
		nodes = append(nodes, client.Node{Name: m.name, Region: m.region, Address: m.front.String()})
	}
	return nodes
}

// OperatorToken issues a token with the given roles for the cluster's first operator.
func (c *Cluster) OperatorToken(roles []string, life time.Duration) (string, error) {
	return c.TokenOf(operatorName, roles, life)
}

// Issuer signs tokens of any kind.
func (c *Cluster) Issuer() token.Issuer { return c.issuer }

// TokenOf issues a token with the given roles for any operator.
func (c *Cluster) TokenOf(operator string, roles []string, life time.Duration) (string, error) {
	text, err := c.issuer.Operator(operator, roles, life)
	if err != nil {
		return "", fmt.Errorf("issue an operator's token: %w", err)
	}
	return text, nil
}

func (c *Cluster) member(name string) (*member, error) {
	for _, m := range c.members {
		if m.name == name {
			return m, nil
		}
	}
	return nil, fmt.Errorf("the cluster has no node %q", name)
}

// Dir returns a node's data directory.
func (c *Cluster) Dir(name string) (string, error) {
	m, err := c.member(name)
	if err != nil {
		return "", err
	}
	return filepath.Join(m.dir, "data"), nil
}

// NodeConfig returns the directory of a node's node.yaml and the parsed file.
func (c *Cluster) NodeConfig(name string) (folder string, cfg config.Config, err error) {
	m, err := c.member(name)
	if err != nil {
		return "", cfg, err
	}
	cfg, err = config.LoadWith(filepath.Join(m.dir, "node.yaml"), nil)
	return m.dir, cfg, err
}

// Admin returns the address of a node's metrics, health checks and fault API.
func (c *Cluster) Admin(name string) (string, error) {
	m, err := c.member(name)
	if err != nil {
		return "", err
	}
	return m.admin.String(), nil
}

// HTTP returns a client for the admin addresses.
func (c *Cluster) HTTP() *http.Client { return c.http }

// Await waits until all started nodes report that they are ready, or ctx is canceled.
func (c *Cluster) Await(ctx context.Context) error {
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for {
		err := c.ready(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("wait for the nodes: %w: %w", ctx.Err(), err)
		case <-tick.C:
		}
	}
}

// ready returns nil if all started nodes are ready. Otherwise the error lists each
// node that is not ready or has exited. Await does not give up on a node that has
// exited, because the node may be restarted.
func (c *Cluster) ready(ctx context.Context) error {
	var waiting error
	for _, m := range c.members {
		p := c.process(m.name)
		if p == nil {
			continue
		}
		if ended, how := p.Ended(); ended {
			waiting = errors.Join(waiting, fmt.Errorf("%s %s; the end of its log:\n%s", m.name, how, c.LastLines(m.name, 3)))
			continue
		}
		if !c.askReady(ctx, m) {
			waiting = errors.Join(waiting, fmt.Errorf("%s is not ready", m.name))
		}
	}
	return waiting
}

// Ready reports whether a node passes its readiness check.
func (c *Cluster) Ready(ctx context.Context, name string) bool {
	m, err := c.member(name)
	return err == nil && c.askReady(ctx, m)
}

func (c *Cluster) askReady(ctx context.Context, m *member) bool {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+m.admin.String()+"/healthz/ready", nil)
	if err != nil {
		return false
	}
	response, err := c.http.Do(request)
	if err != nil {
		return false
	}
	_ = response.Body.Close()
	return response.StatusCode == http.StatusOK
}

func (c *Cluster) process(name string) *Process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodes[name]
}

// Close kills all nodes, waits for them to exit and stops the proxy. It does not
// remove the cluster's directory.
func (c *Cluster) Close() error {
	c.mu.Lock()
	running := slices.Collect(maps.Values(c.nodes))
	c.mu.Unlock()
	for _, p := range running {
		p.Kill()
	}
	c.exits.Wait()
	c.http.CloseIdleConnections()
	return errors.Join(c.pipes.close(), c.links.Close())
}
