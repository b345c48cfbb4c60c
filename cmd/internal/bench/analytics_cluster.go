package bench

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/edgereel/edgereel/analytics"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/cmd/internal/dev"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// followed is a cluster whose analytics service the benchmark starts and stops.
type followed struct {
	*processes
	serviceDir, reportAddress, adminAddress string
	// probe has a game to itself, so that a report shows when its round has arrived.
	workload, probe gamePlayers
	// storedEvents is the running service's count when awaitStored last returned.
	storedEvents uint64
}

// gamePlayers are all players of one game, with the totals of their responses.
type gamePlayers struct {
	game                           string
	seats                          []load.Seat
	rounds, stakesMinor, winsMinor int64
}

func startFollowed(ctx context.Context, cfg AnalyticsConfig) (_ *followed, err error) {
	port, err := provision.FreePorts(8) // two for the service and six for the nodes
	if err != nil {
		return nil, err
	}
	c := &followed{reportAddress: fmt.Sprint(provision.Loopback, ":", port), adminAddress: fmt.Sprint(provision.Loopback, ":", port+1)}
	if c.serviceDir, err = os.MkdirTemp(cfg.Parent, "edgereel-bench-*"); err != nil {
		return nil, fmt.Errorf("create a directory for the service: %w", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, c.close())
		}
	}()
	relay := config.Analytics{URL: "http://" + c.reportAddress, SecretFile: filepath.Join(c.serviceDir, "secret")}
	if err := os.WriteFile(relay.SecretFile, []byte(rand.Text()), 0o600); err != nil {
		return nil, err
	}
	options := dev.Options{BasePort: port + 2, Configure: func(node *config.Config) { node.Analytics = relay }}
	if c.processes, err = startProcesses(ctx, cfg.ClusterConfig, options, false); err != nil {
		return nil, err
	}
	seats, err := c.seats(ctx, cfg.Players+1)
	if err != nil {
		return nil, err
	}
	c.workload, c.probe = gamePlayers{game: benchGame, seats: seats[1:]}, gamePlayers{game: "harbor-lines", seats: seats[:1]}
	return c, nil
}

func (c *followed) close() (err error) {
	if c.processes != nil {
		err = c.processes.close()
	}
	return errors.Join(err, os.RemoveAll(c.serviceDir))
}

// playRounds plays until the rounds or ctx are done, and returns when the first was acknowledged.
func (c *followed) playRounds(ctx context.Context, g *gamePlayers, rounds int) (first time.Time, err error) {
	cfg, err := c.file.ClientConfig()
	if err != nil {
		return first, err
	}
	note := sync.OnceFunc(func() { first = time.Now() })
	result, err := load.Run(ctx, load.Config{
		Client: cfg, Seats: g.seats, Game: g.game, StakeMinor: benchStake, Rounds: rounds, Seed: 1, Progress: func(int) { note() },
	})
	g.rounds += int64(result.Rounds)
	g.stakesMinor += result.StakeTotalMinor
	g.winsMinor += result.WinTotalMinor
	return first, err
}

// withService starts the service, and calls fn once it has caught up. It then checks the
// revenue report, ends the service and returns its peak memory.
func (c *followed) withService(ctx context.Context, schemaURL string, fn func(context.Context) error) (peakBytes int64, err error) {
	settings := fmt.Appendf(nil, "cluster: %q\ndatabase: %q\nlisten: %q\nadmin: %q\nreport_secret: {file: secret}\n", c.file.Path, schemaURL, c.reportAddress, c.adminAddress)
	if err := os.WriteFile(filepath.Join(c.serviceDir, "analytics.yaml"), settings, 0o600); err != nil {
		return 0, err
	}
	ctx, stop := context.WithCancelCause(ctx)
	peak := make(chan int64)
	go func() {
		size, err := runSelf(ctx, c.serviceDir, "analytics", "run", "--config", "analytics.yaml")
		stop(err)
		peak <- size
	}()
	check := func(ctx context.Context) error { return c.checkReport(ctx, &c.workload) }
	for _, step := range []func(context.Context) error{c.awaitStored, fn, c.awaitStored, check} {
		if err = errors.Join(step(ctx), context.Cause(ctx)); err != nil {
			break
		}
	}
	stop(nil)
	return <-peak, err
}

// awaitStored waits until the service has stored what the voters have now. It polls the
// service, so that waiting costs the voters nothing.
func (c *followed) awaitStored(ctx context.Context) error {
	heads := map[uint32]uint64{}
	for _, name := range c.file.NodeNames() {
		node, err := c.client.Node(name, c.file.OperatorToken)
		if err != nil {
			return err
		}
		status, err := node.Status(ctx)
		if err != nil {
			return err
		}
		for _, s := range status.GetShards() {
			heads[s.GetShard()] = max(heads[s.GetShard()], s.GetShardSeq())
		}
	}
	return poll(ctx, time.Minute+time.Duration(c.workload.rounds)*time.Millisecond, func() error {
		status, err := c.serviceStatus(ctx)
		c.storedEvents = 0
		for _, s := range status.Sinks {
			if c.storedEvents += s.Events; s.Shard == 0 || s.Seq < heads[s.Shard] {
				return fmt.Errorf("the service has not caught up: %+v", s)
			}
		}
		return err
	})
}

func (c *followed) serviceStatus(ctx context.Context) (status analytics.Status, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.adminAddress+"/status", nil)
	if err != nil {
		return status, err
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return status, err
	}
	defer res.Body.Close()
	err = json.NewDecoder(res.Body).Decode(&status)
	return status, err
}

// checkReport compares a game's revenue, as a voter reports it, with its players' totals.
func (c *followed) checkReport(ctx context.Context, g *gamePlayers) error {
	res, err := c.client.Reports(c.file.OperatorToken).GetRevenue(ctx, &edgereelv1.GetRevenueRequest{Filter: &edgereelv1.ReportFilter{Game: g.game}})
	if err != nil {
		return err
	}
	if t := res.GetTotals(); len(t) != 1 || t[0].GetRounds() != g.rounds || t[0].GetTurnoverMinor() != g.stakesMinor || t[0].GetWinsMinor() != g.winsMinor {
		return fmt.Errorf("the players staked %d and won %d in %d rounds, but the report has %v", g.stakesMinor, g.winsMinor, g.rounds, t)
	}
	return nil
}

// poll calls check until it succeeds or the time is up, and returns its last result.
func poll(ctx context.Context, timeout time.Duration, check func() error) error {
	for began := time.Now(); ; {
		if err := check(); err == nil || time.Since(began) > timeout || !wait.For(ctx, 20*time.Millisecond) {
			return err
		}
	}
}
