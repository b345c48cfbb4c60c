package doctor_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestGameStops_AHaltIsNamedWithItsReason(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		game := games.All()[0].ID
		c := startCluster(t, threeRegions)
		c.want(0, "Nothing is wrong", "doctor")
		c.want(1, "not_applied: halt no-such: unknown_game", "studio halt no-such --reason typo")
		c.want(0, "is halted in shards 1, 2, 3", "studio halt "+game+" --reason overpays")
		c.want(0, "it is halted in shards 1, 2, 3 by token:", "doctor")
		c.want(0, `"kind":"halted","version":"","reason":"overpays"`, "studio releases --json")
		c.want(1, "game_disabled", "play --game "+game+" --rounds 1")

		// Someone resumes the game who has not seen this halt.
		c.asOperator(time.Minute, func(ctx context.Context, o *client.Operator) {
			earlier := &edgereelv1.SeenGameStops{Stops: []*edgereelv1.GameStop{{Game: game, Kind: "halted", Reason: "a test"}}}
			_, err := o.SetGame(ctx, &edgereelv1.SetGameRequest{Game: game, Enabled: true, Reason: "done", Seen: earlier})
			if client.CodeOf(err) != "stale" || client.EffectOf(err) != client.NotApplied {
				t.Errorf("got %v", err)
			}
		})

		c.stop("ap-1")
		<-time.After(noticeTime)
		c.want(0, "is resumed in shards 1, 2, 3", "studio resume "+game+" --reason corrected")
		c.playRounds(3)
		if _, said, _ := c.main("doctor", "--cluster", c.file); strings.Contains(said, "halted") {
			t.Errorf("after the halt:\n%s", said)
		}
		c.want(0, "is halted in shards 1, 2, 3", "studio halt "+game+" --reason again")
	})
}

func TestGameStops_AQuarantineIsLiftedOnlyByName(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		game := games.All()[0].ID
		c := planCluster(t, threeRegions, nil)
		c.newHost = func(ctx context.Context, cfg gamelogic.HostConfig) (*gamelogic.Host, error) {
			cfg.FuelPerStep = 1
			return gamelogic.NewHost(ctx, cfg)
		}
		c.run(threeRegions)
		c.want(0, "", "play --game "+game+" --rounds 1")
		c.want(10, "its module failed during a round", "doctor")
		c.want(0, "live, quarantined", "studio releases")
		c.want(0, "is halted", "studio halt "+game+" --reason examining")
		c.want(1, "pass --lift-quarantine", "studio resume "+game+" --reason examined")
		c.want(0, "live, halted, quarantined", "studio releases")
		c.want(0, `"stops":[]`, "studio resume "+game+" --reason examined --lift-quarantine --json")
		c.want(0, "Nothing is wrong", "doctor")
	})
}

func TestGameStops_AHaltReachesAnAreaThatIsCutOff(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		game := games.All()[0].ID
		east, west := []string{"e1-1", "e2-1", "e3-1"}, []string{"w1-1", "w2-1", "w3-1"}
		all := slices.Concat(east, west, []string{"zz-1"})
		areaOf := map[string]string{}
		for i := range east {
			areaOf[east[i]] = "east"
			areaOf[west[i]] = "west"
		}
		c := planAreas(t, all, nil, areaOf).run(all)
		for _, a := range append(east, "zz-1") {
			for _, b := range west {
				c.faults.Store("cut "+c.address(a)+" "+c.address(b), true)
				c.faults.Store("cut "+c.address(b)+" "+c.address(a), true)
			}
		}
		<-time.After(noticeTime)
		c.want(0, "is halted in shards 1 to 6", "studio halt "+game+" --reason overpays")
		c.want(0, "Halts and quarantines could not be read in shards", "studio releases")
		for _, name := range west {
			c.stop(name)
		}
		c.want(1, "unknown: halt "+game+": shards_left: every shard has confirmed, except for shards 4, 5, 6",
			"studio halt "+game+" --reason overpays")
	})
}
