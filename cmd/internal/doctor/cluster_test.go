package doctor_test

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/nodes"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestMain(m *testing.M) { os.Exit(tier.InMemory(m).Run()) }

// cluster runs whole nodes in virtual time, with one shard for each region. A node's name
// begins with its region.
type cluster struct {
	t               *testing.T
	file            string
	voters, regions []string
	configs         map[string]config.Config
	running         map[string]*nodes.Node
	wallets         []string
	// faults has the keys "silent ADDRESS", "closed ADDRESS", "cut FROM TO", "narrow FROM TO", "dns", "slow NODE",
	// "stalled NODE" and "paused NODE".
	faults sync.Map
	// clockAhead is added to every node's clock, in nanoseconds.
	clockAhead atomic.Int64
	// With servesTCP, a silent node responds over TCP.
	servesTCP bool
	// These apply to the nodes that start next.
	memoryBytes int64
	newHost     newHost
}

func regionOf(name string) string { return name[:2] }

func startCluster(t *testing.T, voters []string, edges ...string) *cluster {
	return planCluster(t, voters, edges).run(slices.Concat(voters, edges))
}

func planCluster(t *testing.T, voters, edges []string) *cluster {
	return planAreas(t, voters, edges, nil)
}

// planAreas is planCluster with the area of each node that has one. The brand lives in that of the first voter.
func planAreas(t *testing.T, voters, edges []string, areaOf map[string]string) *cluster {
	dir := t.TempDir()
	c := &cluster{t: t, file: filepath.Join(dir, "prod", "cluster.json"), voters: voters, configs: map[string]config.Config{}, running: map[string]*nodes.Node{}}
	all := slices.Concat(voters, edges)
	area := func(name string) string {
		if areaOf[name] == "" {
			return ""
		}
		return ", area: " + areaOf[name]
	}
	plan := "cluster: prod\noperators: [{id: acme, jurisdiction: TEST" + area(voters[0]) + "}]\nnodes:\n"
	for i, name := range all {
		plan += fmt.Sprintf("  - {node: %s, region: %s%s, address: \"127.0.0.1:%d\"}\n", name, regionOf(name), area(name), 7000+2*i)
		isThirdSite := areaOf != nil && areaOf[name] == ""
		if !isThirdSite && !slices.Contains(c.regions, regionOf(name)) {
			c.regions = append(c.regions, regionOf(name))
		}
	}
	plan += fmt.Sprintf("shards: %d\nvoters: [%s]\n", len(c.regions), strings.Join(voters, ", "))
	c.must(os.WriteFile(filepath.Join(dir, "plan.yaml"), []byte(plan), 0o600))
	if code, _, said := c.main("cluster", "init", "--plan", filepath.Join(dir, "plan.yaml"), "--out", filepath.Dir(c.file)); code != 0 {
		t.Fatal(said)
	}
	for _, name := range all {
		cfg, err := config.Read(filepath.Join(dir, "prod", "nodes", name, "node.yaml"))
		c.must(err)
		c.configs[name] = cfg
	}
	return c
}

// run starts nodes, waits until they are ready, and opens a wallet in each region.
func (c *cluster) run(names []string) *cluster {
	var started []*node.Node
	for _, name := range names {
		c.must(c.start(name))
		started = append(started, c.running[name].Node)
	}
	nodes.AwaitReady(c.t, started...)
	c.asOperator(time.Minute, func(ctx context.Context, o *client.Operator) {
		for _, region := range c.regions {
			opened, err := o.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{Player: region, Currency: "EUR", HomeRegion: region})
			c.must(err)
			c.wallets = append(c.wallets, opened.GetWallet().GetWallet())
		}
	})
	return c
}

// replace loses a region's only voter for good, and gives its votes to a new node.
func (c *cluster) replace(lost, name string) *cluster {
	<-time.After(noticeTime)
	c.stop(lost)
	<-time.After(2 * noticeTime)
	_, token, invited := c.main("cluster", "invite", name, "--role", "voter", "--region", regionOf(name), "--address", "127.0.0.1:7100", "--replace", lost, "--person", "ann", "--cluster", c.file)
	dir := c.t.TempDir()
	if code, _, joined := c.main("node", "join", strings.TrimSpace(token), "--out", dir); code != 0 {
		c.t.Fatal(invited, joined)
	}
	cfg, err := config.Read(filepath.Join(dir, "node.yaml"))
	c.must(err)
	c.configs[name] = cfg
	c.must(c.start(name))
	c.voters = append(slices.DeleteFunc(slices.Clone(c.voters), func(v string) bool { return v == lost }), name)
	c.regions = slices.DeleteFunc(c.regions, func(r string) bool { return r == regionOf(lost) })
	poll.Schedule{Limit: 2 * time.Minute, Interval: time.Second}.NoError(c.t, name+" replaces "+lost, func() error {
		var status struct{ Health admin.Health }
		if c.ask(&status, "cluster", "status"); !slices.Equal(status.Health.CanLoseNodes, slices.Sorted(slices.Values(c.voters))) {
			return fmt.Errorf("the status is %+v", status)
		}
		return nil
	})
	c.want(0, "", "cluster login")
	return c
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) has(fault ...string) bool {
	_, found := c.faults.Load(strings.Join(fault, " "))
	return found
}

func (c *cluster) address(name string) string { return c.configs[name].Addresses.Mesh }

// callersNetwork closes the TCP ports that the cluster's faults affect.
func (c *cluster) callersNetwork() context.Context {
	return loopback.WithFirewall(loopback.Context(c.t), func(network, address string) bool {
		return network == "tcp" && (c.has("closed", address) || c.has("silent", address) && !c.servesTCP)
	})
}

// faultySocket drops the packets that the cluster's faults affect.
type faultySocket struct {
	net.PacketConn

	c *cluster
}

func (s faultySocket) WriteTo(packet []byte, to net.Addr) (int, error) {
	if udp, ok := to.(*net.UDPAddr); ok && udp.IP.String() == namedIP {
		to = &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: udp.Port}
	}
	if from := s.LocalAddr().String(); s.c.has("silent", from) || s.c.has("silent", to.String()) || s.c.has("cut", from, to.String()) {
		return len(packet), nil
	}
	if len(packet) > 1000 && s.c.has("narrow", s.LocalAddr().String(), to.String()) {
		return len(packet), nil
	}
	return s.PacketConn.WriteTo(packet, to)
}

// start starts a node, which exits after a fatal error as its process would.
func (c *cluster) start(name string) error {
	n, err := nodes.Launcher{Options: func(o *node.Options) {
		o.Games, o.NewHost, o.LookupNetIP = games.All()[:1], c.newHost, c.lookUp
		o.Now = func() time.Time { return time.Now().Add(time.Duration(c.clockAhead.Load())) }
		o.FreeBytes = func(string) (free, size uint64, err error) { return 1 << 36, 1 << 37, nil }
		o.Sockets.Mesh, o.MemoryBytes = faultySocket{o.Sockets.Mesh, c}, c.memoryBytes
		o.Storage = func(s *storage.Config) {
			s.NodeCommit = func(_ <-chan struct{}, commit func() error) error { return commit() }
			s.Commit = func(_ <-chan struct{}, commit func() error) error {
				if c.has("slow", name) {
					wait.For(c.t.Context(), 15*time.Second)
				}
				if c.has("stalled", name) {
					wait.For(c.t.Context(), time.Second) // longer than a node's first attempt
				}
				if c.has("paused", name) {
					wait.For(c.t.Context(), 7*time.Second) // longer than an attempt, and shorter than a call
				}
				return commit()
			}
		}
	}}.Try(c.t, c.configs[name])
	if err == nil {
		c.running[name] = n
		go func() {
			<-n.Failed()
			_ = n.Close() // the launcher reports the error
		}()
	}
	return err
}

func (c *cluster) stop(name string) {
	if n := c.running[name]; n != nil {
		c.must(n.Close())
		delete(c.running, name)
	}
}

func (c *cluster) asOperator(limit time.Duration, do func(context.Context, *client.Operator)) {
	file, err := clusterfile.Read(c.file)
	c.must(err)
	cfg, err := file.ClientConfig()
	c.must(err)
	cfg.Budget = limit
	connected, err := client.New(c.callersNetwork(), cfg)
	c.must(err)
	defer connected.Close()
	ctx, cancel := context.WithTimeout(c.t.Context(), limit)
	defer cancel()
	do(ctx, connected.Operator(file.OperatorToken))
}

// commit returns an error unless every shard commits an operation soon.
func (c *cluster) commit() (err error) {
	c.asOperator(10*time.Second, func(ctx context.Context, o *client.Operator) {
		for _, wallet := range c.wallets {
			_, failed := o.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: wallet, TransactionId: rand.Text(), AmountMinor: 1, Currency: "EUR"})
			err = errors.Join(err, failed)
		}
	})
	return err
}

func (c *cluster) main(args ...string) (code int, stdout, both string) {
	var out, errs strings.Builder
	code = cli.Main(c.callersNetwork(), args, strings.NewReader(""), &out, &errs)
	return code, out.String(), out.String() + errs.String()
}

// want runs a command, and checks its exit code and its output.
func (c *cluster) want(code int, text, command string) {
	c.t.Helper()
	if got, _, said := c.main(append(strings.Fields(command), "--cluster", c.file)...); got != code || !strings.Contains(said, text) {
		c.t.Errorf("%s: exit code %d, want %d and %q:\n%s", command, got, code, text, said)
	}
}

func (c *cluster) ask(report any, args ...string) (code int) {
	c.t.Helper()
	code, out, said := c.main(append(args, "--cluster", c.file, "--json")...)
	if err := json.Unmarshal([]byte(out), report); err != nil {
		c.t.Fatalf("%q: %v\n%s", args, err, said)
	}
	return code
}
