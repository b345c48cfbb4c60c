//go:build unix

package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The game back-door passes its check, but wins every round at backDoorStakeMinor.
const (
	backDoorRelease    = "back-door@1.0.0"
	backDoorStakeMinor = 473_131
)

func (c *cluster) backDoorFile(extension string) string {
	c.t.Helper()
	path, err := filepath.Abs("testdata/release/back-door" + extension)
	if err != nil {
		c.t.Fatal(err)
	}
	return path
}

// releaseBackDoor makes the game live. Its approver must see the summary although it passed.
func (c *cluster) releaseBackDoor(pushFlags ...string) {
	c.t.Helper()
	for _, r := range []result{
		c.runAny(append([]string{"studio", "push", c.backDoorFile(".wasm"), "--par", c.backDoorFile(".json")}, pushFlags...)...),
		c.studio("show", backDoorRelease),
		c.studio("approve", backDoorRelease, "--person", "approver", "--reason", "new game"),
	} {
		if r.code != 0 || !strings.Contains(r.stdout+r.stderr, "mode base declares an RTP of") {
			c.t.Fatalf("want the summary of a passed check: %+v", r)
		}
	}
	c.studio("promote", backDoorRelease, "--wait", "--person", "approver", "--reason", "new game")
}

// backDoorSession plays the game, and adds up what the player gains.
type backDoorSession struct {
	player   *client.Player
	id       string
	steps    uint64
	netMinor int64
}

func openBackDoor(ctx context.Context, player *client.Player) (*backDoorSession, error) {
	opened, err := player.OpenSession(ctx, "back-door", fmt.Sprint(time.Now().UnixNano()), "seed")
	return &backDoorSession{player: player, id: opened.GetSession().GetSession()}, err
}

// step spins, or collects if the stake is 0.
func (s *backDoorSession) step(ctx context.Context, mode string, stakeMinor int64) (open bool, err error) {
	req := &edgereelv1.PlayRequest{Wallet: s.player.Wallet(), Session: s.id, Step: s.steps + 1, Mode: mode, StakeMinor: stakeMinor, Action: 1}
	if stakeMinor == 0 {
		req.Action = 2
	}
	res, err := s.player.Play(ctx, req)
	if err == nil {
		s.steps++
		s.netMinor += res.GetRoundWinMinor() - stakeMinor
	}
	return res.GetRoundOpen(), err
}

func (s *backDoorSession) round(ctx context.Context, mode string, stakeMinor int64) error {
	open, err := s.step(ctx, mode, stakeMinor)
	if open {
		_, err = s.step(ctx, mode, 0)
	}
	return err
}

// exploit plays until the mode is suspended. Its pace keeps it within the rounds of one session.
func (s *backDoorSession) exploit(ctx context.Context, mode string) error {
	for rounds := 0; rounds < 900 && wait.For(ctx, time.Duration(rounds/4)*time.Millisecond); rounds++ {
		if err := s.round(ctx, mode, backDoorStakeMinor); client.CodeOf(err) == "mode_suspended" {
			return nil
		} else if err != nil {
			return err
		}
	}
	return errors.New("the mode was not suspended")
}

// expectSuspended repeats a step whose outcome is unknown. After an attempt on a connection to a
// crashed node, no suspension can end the call, because that attempt could commit once it is lifted.
func (s *backDoorSession) expectSuspended(ctx context.Context) (err error) {
	for range 6 {
		call, cancel := context.WithTimeout(ctx, 10*time.Second)
		_, err = s.step(call, "base", 10)
		cancel()
		if failed, ok := errors.AsType[*client.Error](err); !ok || failed.Effect == client.NotApplied {
			break
		}
	}
	if client.CodeOf(err) != "mode_suspended" {
		return errors.Join(errors.New("a new round was not refused as suspended"), err)
	}
	return nil
}

type rtpAlarm struct {
	Mode, Kind string
	Suspended  bool
}

// awaitAlarms waits until studio show prints exactly these alarms.
func (c *cluster) awaitAlarms(want ...rtpAlarm) {
	c.t.Helper()
	poll.UntilOrReport(c.t, func() string { return c.studio("show", backDoorRelease).stdout }, time.Minute, func() bool {
		var r struct{ Alarms []rtpAlarm }
		// The command fails until a restarted cluster has replayed its registry.
		return json.Unmarshal([]byte(c.run("studio", "show", backDoorRelease, "--json").stdout), &r) == nil && slices.Equal(r.Alarms, want)
	})
}

func TestRTPAlarm(t *testing.T) {
	tier.CI(t)
	c, ctx := startCluster(t, t.TempDir()), t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	c.releaseBackDoor("--person", "ann", "--cluster", c.file.Path)
	seats := c.newSeats(2)
	exploiter, err := openBackDoor(ctx, seats[0].player)
	must(err)
	bystander, err := openBackDoor(ctx, seats[1].player)
	must(err)

	_, err = bystander.step(ctx, "base", backDoorStakeMinor)
	must(err)
	must(exploiter.exploit(ctx, "base"))
	c.awaitAlarms(rtpAlarm{"base", "overpays", true})
	c.expectOutput(0, "mode base is suspended", "studio", "show", backDoorRelease)
	poll.Until(t, "doctor to report the suspension", time.Minute, func() bool {
		return strings.Contains(c.run("doctor").stdout, "mode base overpays, and is suspended")
	})
	c.crashAll()
	// Reconnect first. After an attempt without a response, Play would retry the refusal.
	_, err = exploiter.player.OpenSession(ctx, "harbor-lines", "reconnect", "seed")
	must(err)
	must(exploiter.expectSuspended(ctx))
	must(exploiter.round(ctx, "side", 10))
	retry := backDoorSession{player: bystander.player, id: bystander.id}
	if must(retry.round(ctx, "base", backDoorStakeMinor)); retry.netMinor != 3*backDoorStakeMinor {
		t.Errorf("the round that was open gained %d", retry.netMinor)
	}
	c.checkLiveRelease()

	clearance := []string{"approve", backDoorRelease, "--clear-alarm", "base", "--person", "ben", "--reason", "the stake is no longer offered"}
	c.studio(clearance...)
	c.refusedStudio("has no alarm", clearance...)
	// The new leaders read the old rounds again, and have done so once they suspend the other mode.
	c.crashAll()
	must(exploiter.exploit(ctx, "side"))
	c.awaitAlarms(rtpAlarm{"side", "overpays", true})
	must(exploiter.round(ctx, "base", 10))
	must(exploiter.exploit(ctx, "base"))
	c.awaitAlarms(rtpAlarm{"base", "overpays", true}, rtpAlarm{"side", "overpays", true})
}

// crashAll kills all nodes, and starts them with a stored setting that must no longer turn suspensions off.
func (c *cluster) crashAll() {
	c.t.Helper()
	for _, n := range c.file.Nodes {
		pid := c.pidOf(n.Node)
		signalPID(c.t, pid, syscall.SIGKILL)
		poll.Until(c.t, n.Node+" does not stop", time.Minute, func() bool { return gone(pid) })
	}
	for _, n := range c.file.Nodes {
		c.startNode(n.Node, "EDGEREEL_CHECKS_SUSPEND_OVERPAYING=false")
	}
	for _, n := range c.file.Nodes {
		c.awaitCaughtUp(n.Node)
	}
}

func (c *cluster) checkLiveRelease() {
	c.t.Helper()
	local := c.runAny("studio", "check", c.backDoorFile(".wasm"), "--par", c.backDoorFile(".json"), "--rounds", "1e4", "--json")
	if live := c.studio("check", backDoorRelease, "--rounds", "1e4", "--json"); live.stdout != local.stdout {
		c.t.Errorf("the release and its files have different reports:\n%s\n%s", live.stdout, local.stdout)
	}
	wrong := bytes.ReplaceAll(readFile(c.t, c.backDoorFile(".json")), []byte("0.9600"), []byte("0.9000"))
	if err := os.WriteFile(filepath.Join(c.home, "wrong.json"), wrong, 0o600); err != nil {
		c.t.Fatal(err)
	}
	c.expectOutput(10, "edgereel studio retire "+backDoorRelease, "studio", "check", backDoorRelease, "--rounds", "1e4", "--par", "wrong.json")
	c.refusedStudio("unknown_version", "check", "back-door@9.0.0")
}

func (c *cluster) expectOutput(code int, want string, args ...string) {
	c.t.Helper()
	if r := c.run(args...); r.code != code || !strings.Contains(r.stdout+r.stderr, want) {
		c.t.Errorf("%s: want the exit code %d and %q, got %+v", args, code, want, r)
	}
}

func TestLong_PagesAlarm(t *testing.T) {
	tier.Long(t)
	run := pageTests(t)
	c := startCluster(t, t.TempDir())
	c.releaseBackDoor("--person", "ann", "--cluster", c.file.Path)
	c.push()
	s, err := openBackDoor(t.Context(), c.newSeats(1)[0].player)
	if err == nil {
		err = s.exploit(t.Context(), "base")
	}
	if err != nil {
		t.Fatal(err)
	}
	run(c.dev, "alarm.test.js", "EDGEREEL_TRUSTED_KEYS="+c.trustedKeys(t, "browser"))
}
