package drill_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/releases/push"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/nodes"
	"github.com/edgereel/edgereel/testkit/poll"
)

const (
	segmentRecords = 16
	game           = "comet-spins"
)

// Shard 1 is at home in the first region. Each region has one voter with its name.
var regions = []string{"eu", "us", "ap"}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// must(f())(t) returns the value of f, or fails the test.
func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		check(t, err)
		return value
	}
}

// run runs a command line and checks its exit code. It returns both output streams.
func run(t *testing.T, wantCode int, args ...string) (stdout, stderr string) {
	t.Helper()
	var out, errs strings.Builder
	if code := cli.Main(loopback.Context(t), args, strings.NewReader(""), &out, &errs); code != wantCode {
		t.Fatalf("%q: exit code %d, want %d\n%s%s", args, code, wantCode, &out, &errs)
	}
	return out.String(), errs.String()
}

func runJSON[T any](t *testing.T, wantCode int, args ...string) (report T) {
	t.Helper()
	out, _ := run(t, wantCode, append(args, "--json")...)
	check(t, json.Unmarshal([]byte(out), &report))
	return report
}

// patience is how the tests wait for a cluster.
var patience = poll.Schedule{Limit: 2 * time.Minute, Interval: 50 * time.Millisecond}

// simulatePast runs the common start of several subtests in virtual time, and returns when
// it ended. That is shortly before the present, so a subtest can also continue in real time.
func simulatePast(t *testing.T, prepare func(*testing.T)) (end time.Time) {
	t.Helper()
	loopback.SimulateFrom(t, time.Now().Add(-5*time.Minute), func(t *testing.T) {
		prepare(t)
		end = time.Now().Add(time.Second)
	})
	return end
}

// writePlan returns the path of a plan with three voters and extra lines. One token gives its approvals.
func writePlan(t *testing.T, id, extra string) string {
	t.Helper()
	port := must(provision.FreePorts(6))(t)
	plan := fmt.Sprintf("cluster: %s\nshards: 3\napprovals: by-name\n%soperators: [{id: acme, jurisdiction: TEST}]\nnodes:\n", id, extra)
	for i, name := range regions {
		plan += fmt.Sprintf("  - {node: %s, region: %[1]s, address: \"127.0.0.1:%d\"}\n", name, port+2*i)
	}
	path := filepath.Join(t.TempDir(), "plan.yaml")
	check(t, os.WriteFile(path, []byte(plan), 0o600))
	return path
}

// cluster runs the voters of a directory from `cluster init` or `backup restore`.
type cluster struct {
	*client.Operator

	t           *testing.T
	file, token string
	client      *client.Client
	voters      map[string]*nodes.Node
	// offset and steppedNS are added to the voters' clocks. The second can change while they run.
	offset    time.Duration
	steppedNS atomic.Int64
}

func (c *cluster) now() time.Time {
	return time.Now().Add(c.offset + time.Duration(c.steppedNS.Load()))
}

func startCluster(t *testing.T, dir string) *cluster {
	t.Helper()
	return startClusterAt(t, dir, 0)
}

func startClusterAt(t *testing.T, dir string, offset time.Duration) *cluster {
	t.Helper()
	c := &cluster{t: t, file: filepath.Join(dir, "cluster.json"), voters: map[string]*nodes.Node{}, offset: offset}
	var configs []config.Config
	for _, entry := range must(os.ReadDir(filepath.Join(dir, "nodes")))(t) {
		configs = append(configs, must(restore.NodeConfig(provision.Folder(dir), entry.Name()))(t))
	}
	c.start(configs...)
	t.Cleanup(c.stop)
	c.connect()
	return c
}

func (c *cluster) start(configs ...config.Config) {
	c.t.Helper()
	var builtin []games.Game
	for _, g := range games.All() {
		if g.ID == game {
			builtin = append(builtin, g)
		}
	}
	launcher := nodes.Launcher{Options: func(opts *node.Options) {
		opts.SegmentRecords, opts.Games, opts.BackupInterval = segmentRecords, builtin, 200*time.Millisecond
		opts.Now = c.now
		opts.Gate = &push.InProcess{}
		opts.Binary = os.DevNull // the nodes record their starts, as real ones do
	}}
	for i, n := range launcher.Start(c.t, configs...) {
		c.voters[configs[i].Node] = n
	}
}

// awaitReady is not part of starting a cluster, because many tests examine a restored one before it is ready.
func (c *cluster) awaitReady() {
	c.t.Helper()
	var voters []*node.Node
	for _, n := range c.voters {
		voters = append(voters, n.Node)
	}
	nodes.AwaitReady(c.t, voters...)
}

func (c *cluster) stop() {
	var closing sync.WaitGroup
	for _, n := range c.voters {
		closing.Go(func() { _ = n.Close() }) // the launcher reports the error
	}
	closing.Wait()
}

func (c *cluster) connect() {
	t := c.t
	file := must(clusterfile.Read(c.file))(t)
	cfg := must(file.ClientConfig())(t)
	cfg.Budget = time.Minute
	connected := must(client.New(loopback.Context(t), cfg))(t)
	t.Cleanup(func() { connected.Close() })
	c.client, c.token, c.Operator = connected, file.OperatorToken, connected.Operator(file.OperatorToken)
}

func (c *cluster) run(args ...string) string {
	c.t.Helper()
	out, messages := run(c.t, 0, append(args, "--cluster", c.file)...)
	fmt.Fprint(c.t.Output(), messages)
	return out
}

// open returns a player's wallet, and opens it if necessary.
func (c *cluster) open(player, region string) string {
	c.t.Helper()
	return must(c.OpenWallet(c.t.Context(), &edgereelv1.OpenWalletRequest{Player: player, Currency: "EUR", HomeRegion: region}))(c.t).GetWallet().GetWallet()
}

func (c *cluster) deposit(wallet, id string, amountMinor int64) *edgereelv1.CashResponse {
	c.t.Helper()
	return must(c.Deposit(c.t.Context(), &edgereelv1.DepositRequest{Wallet: wallet, TransactionId: id, AmountMinor: amountMinor, Currency: "EUR"}))(c.t)
}

func (c *cluster) show(wallet string) *edgereelv1.OperatorGetWalletResponse {
	c.t.Helper()
	return must(c.GetWallet(c.t.Context(), wallet, false))(c.t)
}

func (c *cluster) block(player string) {
	c.t.Helper()
	c.run("player", "block", player, "--person", "ben", "--reason", "self-exclusion")
}

func (c *cluster) unblock(player string) {
	c.t.Helper()
	c.run("player", "unblock", player, "--person", "ben", "--reason", "expired")
}

// wantExcluded checks that a player can use neither their wallet nor a new one.
func (c *cluster) wantExcluded(player, wallet string) {
	c.t.Helper()
	if block := c.show(wallet).GetBlock(); !block.GetPlay() || !block.GetDeposits() {
		c.t.Errorf("the wallet of %s has the block %v", player, block)
	}
	for _, currency := range []string{"USD", "GBP", "JPY", "CHF", "SEK"} { // their claims are in different shards
		// After one attempt with an unknown outcome, a call can no longer end with this
		// refusal, because the block could be lifted. A new call can.
		var err error
		for range 12 {
			ctx, cancel := context.WithTimeout(c.t.Context(), 5*time.Second)
			_, err = c.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{Player: player, Currency: currency, HomeRegion: "eu"})
			cancel()
			failed, ok := errors.AsType[*client.Error](err)
			if !ok || failed.Effect == client.NotApplied {
				break
			}
			c.t.Logf("calling again after %d attempts: %v", failed.Attempts, err)
		}
		if !strings.Contains(fmt.Sprint(err), "player_blocked") {
			c.t.Errorf("a new %s wallet for %s: %v", currency, player, err)
		}
	}
}
