package doctor_test

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

type newHost = func(context.Context, gamelogic.HostConfig) (*gamelogic.Host, error)

func (c *cluster) restartWith(host newHost, names ...string) {
	c.newHost = host
	for _, name := range names {
		c.stop(name)
		c.must(c.start(name))
	}
	c.newHost = nil
	<-time.After(noticeTime)
}

func (c *cluster) playRounds(rounds int) {
	c.t.Helper()
	c.want(0, "", fmt.Sprintf("play --game %s --players 3 --rounds %d", games.All()[0].ID, rounds))
}

func TestEngines_AFaultyVoterLeavesPlayToTheOthers(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := startCluster(t, threeRegions)
		c.restartWith(func(ctx context.Context, cfg gamelogic.HostConfig) (*gamelogic.Host, error) {
			if !cfg.Interpreter {
				return nil, gamelogic.ErrSelfTest
			}
			return gamelogic.NewHost(ctx, cfg)
		}, "eu-1")
		<-time.After(30 * time.Second) // a healthy voter would get its shard back
		c.want(10, "its compiler computed wrong outcomes", "doctor")
		c.playRounds(30)
		// Its vote keeps the quorum.
		c.stop("us-1")
		<-time.After(noticeTime)
		c.playRounds(30)
		for shard := range uint32(3) {
			if c.running["eu-1"].Group(shard + 1).Leads() {
				t.Errorf("the faulty voter leads shard %d", shard+1)
			}
		}
		// It accuses nobody, even as the only node that replays.
		c.stop("ap-1")
		var report verify.Report
		if code := c.ask(&report, "ledger", "verify"); code != 0 || report.Replayed < 60 {
			t.Errorf("ledger verify: exit code %d, %+v", code, report)
		}

		c.newHost = func(context.Context, gamelogic.HostConfig) (*gamelogic.Host, error) {
			return nil, gamelogic.ErrSelfTest
		}
		if err := c.start("ap-1"); err == nil || !strings.Contains(err.Error(), "self-test") {
			t.Errorf("a node without any sound engine starts with %v", err)
		}
	})
}

func TestEngines_WarnsOfTheInterpreter(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		c := startCluster(t, threeRegions)
		c.restartWith(func(ctx context.Context, cfg gamelogic.HostConfig) (*gamelogic.Host, error) {
			cfg.Interpreter = true
			return gamelogic.NewHost(ctx, cfg)
		}, "eu-1")
		code, said, _ := c.main("doctor", "--cluster", c.file)
		if code != 0 || !strings.Contains(said, "games on eu-1") || strings.Count(said, "in the interpreter") != 1 {
			t.Errorf("doctor exits with %d:\n%s", code, said)
		}
		for name, n := range c.running {
			if warned := strings.Contains(n.Log.String(), "games run in the interpreter"); warned != (name == "eu-1") {
				t.Errorf("%s warns: %t", name, warned)
			}
		}
	})
}

// After a change of the engine, an auditor can list every round that the new one does not
// confirm. An engine without fuel confirms none.
func TestEngines_VerifyListsEveryRound(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		const played = 120
		c := startCluster(t, threeRegions)
		c.playRounds(played)
		c.want(0, `"problems":[]`, "ledger verify --all --json")
		c.restartWith(func(ctx context.Context, cfg gamelogic.HostConfig) (*gamelogic.Host, error) {
			cfg.FuelPerStep = 1
			return gamelogic.NewHost(ctx, cfg)
		}, threeRegions...)
		var report verify.Report
		if code := c.ask(&report, "ledger", "verify"); code != 10 || len(report.Problems) != 100 {
			t.Errorf("without --all: exit code %d and %d problems", code, len(report.Problems))
		}
		_, said, _ := c.main("ledger", "verify", "--all", "--cluster", c.file)
		rounds, last := map[string]bool{}, ""
		for _, match := range regexp.MustCompile(`replay_mismatch .* round ([0-9a-f]+-\d+): `).FindAllStringSubmatch(said, -1) {
			rounds[match[1]], last = true, match[1]
		}
		if len(rounds) != played {
			t.Fatalf("%d of %d rounds are listed:\n%s", len(rounds), played, said)
		}
		c.want(0, last, "ledger export-round "+last)
	})
}
