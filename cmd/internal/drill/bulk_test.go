package drill_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/nodes"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// A short list is slower, because the command starts with one call.
func TestBulkCommands_ShareRoundTrips(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) { measureBulkCommands(t, 1, 1000, 50) })
}

func TestLong_ContinentsExclusions(t *testing.T) {
	tier.Long(t)
	for seed := uint64(1); seed <= 3; seed++ {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			loopback.Simulate(t, func(t *testing.T) { measureBulkCommands(t, seed, 10_000, 200) })
		})
	}
}

// startOnContinents starts a cluster with the default settings. Its clients are in the first region.
func startOnContinents(t *testing.T, seed uint64) *cluster {
	t.Helper()
	ports, dir, planPath := []int{7443, 7445, 7447}, t.TempDir(), filepath.Join(t.TempDir(), "plan.yaml")
	loopback.Distant(t, seed, ports, continents.Path)
	plan := "cluster: prod\noperators: [{id: acme, jurisdiction: MT}]\nnodes:\n"
	for i, region := range regions {
		plan += fmt.Sprintf("  - {node: %s, region: %[1]s, address: \"127.0.0.1:%d\"}\n", region, ports[i])
	}
	check(t, os.WriteFile(planPath, []byte(plan), 0o600))
	run(t, 0, "cluster", "init", "--offline", "--plan", planPath, "--out", dir)
	var configs []config.Config
	for _, region := range regions {
		configs = append(configs, must(restore.NodeConfig(provision.Folder(dir), region))(t))
	}
	c := &cluster{t: t, file: filepath.Join(dir, "cluster.json"), voters: map[string]*nodes.Node{}}
	launcher := nodes.Launcher{Options: func(opts *node.Options) {
		for _, g := range games.All() {
			if g.ID == game {
				opts.Games = []games.Game{g}
			}
		}
	}}
	for i, n := range launcher.Start(t, configs...) {
		c.voters[configs[i].Node] = n
	}
	t.Cleanup(c.stop)
	<-time.After(15 * time.Second) // the leaders move to their home regions
	c.awaitReady()
	c.connect()
	return c
}

// measureBulkCommands times whole commands. A tenth of the listed players have a wallet.
func measureBulkCommands(t *testing.T, seed uint64, count int, floorPerSecond float64) {
	t.Helper()
	c := startOnContinents(t, seed)
	var listed, customers []string
	for i := range count {
		if listed = append(listed, fmt.Sprint("player-", 1_000_000+i)); i%10 == 0 {
			customers = append(customers, listed[i])
		}
	}
	forCustomers := func(call func(i int) error) {
		var calls errgroup.Group
		calls.SetLimit(128)
		for i := range customers {
			calls.Go(func() error { return call(i) })
		}
		check(t, calls.Wait())
	}
	wallets := make([]string, len(customers))
	forCustomers(func(i int) error {
		res, err := c.client.Operator(c.token).OpenWallet(t.Context(), &edgereelv1.OpenWalletRequest{Player: customers[i], Currency: "EUR", HomeRegion: regions[i%3]})
		wallets[i] = res.GetWallet().GetWallet()
		return err
	})
	measure := func(command, flags string, ids []string, want string) (perSecond float64) {
		path, began := filepath.Join(t.TempDir(), "list.txt"), time.Now()
		check(t, os.WriteFile(path, []byte(strings.Join(ids, "\n")), 0o600))
		if out := c.run(append(strings.Fields(command+" --reason test "+flags), path)...); !strings.Contains(out, want) {
			t.Errorf("%s does not print %q", command, want)
		}
		perSecond = float64(len(ids)) / time.Since(began).Seconds()
		t.Logf("%s: %d ids in %.1f s, %.0f a second", command, len(ids), time.Since(began).Seconds(), perSecond)
		return perSecond
	}
	terms := fmt.Sprintf("--id spring --game %s --rounds 1 --stake 100 --expires %s --players", game, time.Now().AddDate(0, 1, 0).Format(time.DateOnly))
	grants := measure("wallet free-rounds grant", terms, customers, fmt.Sprint(len(customers), " rounds granted"))
	exclusions := measure("player import-exclusions", "--until forever --person ben --allow-unknown-player", listed, fmt.Sprintf("excluded: %d (%d without", count, count-len(customers)))
	if exclusions < floorPerSecond || grants < floorPerSecond/2 {
		t.Errorf("want at least %.0f exclusions a second, and half as many grants", floorPerSecond)
	}
	forCustomers(func(i int) error {
		res, err := c.client.Operator(c.token).GetWallet(t.Context(), wallets[i], false)
		if err == nil && !res.GetBlock().GetPlay() {
			t.Errorf("%s can still play", customers[i])
		}
		return err
	})
	c.wantExcluded(listed[count-1], wallets[0]) // a player without a wallet cannot open one
}
