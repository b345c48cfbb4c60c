//go:build unix

package e2e

import (
	"fmt"
	"math/bits"
	"path/filepath"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestLongPlayersComeAndGo(t *testing.T) {
	tier.Long(t)
	c := startCluster(t, t.TempDir())
	p := c.openPurse("traveller")
	c.deposit(c.client, p, 100_000)
	c.changeBrand(&edgereelv1.SetBrandRequest{AbandonedAfterMs: new(time.Hour.Milliseconds())}) // waits for ledger version 6
	c.playOnTwoDevices(p)
	c.verifyCappedFreeRound(p)
	c.abandonBeforeFailover(p)
}

func (c *cluster) moduleFile(id string) string {
	path := filepath.Join(c.t.TempDir(), "game.wasm")
	for _, game := range games.All() {
		if game.ID == id {
			write(c.t, path, game.Wasm)
		}
	}
	return path
}

func (c *cluster) verifyCappedFreeRound(p purse) {
	const game = "comet-spins"
	c.ask(&struct{}{}, "wallet", "free-rounds", "grant", p.wallet, "--id", "capped", "--game", game, "--rounds", "1000", "--stake", "100",
		"--max-win", "1", "--expires", time.Now().AddDate(0, 0, 7).Format(time.DateOnly), "--reason", "test")
	session := c.newDevice(p, game)
	var last *edgereelv1.PlayResponse
	for last.GetRoundWinMinor() == 0 || last.GetRoundOpen() {
		bet := client.Bet{Mode: "base", StakeMinor: 100, GrantID: "capped"}
		if last.GetRoundOpen() {
			bet = client.Bet{Action: uint32(bits.TrailingZeros32(last.GetNextActions()))}
		}
		var err error
		if last, err = session.Play(c.t.Context(), bet); err != nil {
			c.t.Fatal(err)
		}
	}
	if _, err := session.Close(c.t.Context()); err != nil {
		c.t.Fatal(err)
	}
	want := fmt.Sprintf("its steps won %d, and the ledger paid 1.", 1+last.GetFreeRound().GetRoundCappedMinor())
	if r := c.run("round", "verify", "--module", c.moduleFile(game), "--round", last.GetRound()); r.code != 0 || !strings.Contains(r.stdout, want) {
		c.t.Errorf("exit code %d, want 0 and %q\n%s%s", r.code, want, r.stdout, r.stderr)
	}
}

func (c *cluster) changeBrand(change *edgereelv1.SetBrandRequest) {
	c.t.Helper()
	change.Reason = "test"
	var err error
	poll.UntilOrReport(c.t, func() string { return err.Error() }, time.Minute, func() bool {
		_, err = c.client.Operator(c.file.OperatorToken).SetBrand(c.t.Context(), change)
		return err == nil
	})
}

func (c *cluster) newDevice(p purse, game string) *client.Session {
	c.t.Helper()
	session, err := c.client.Player(p.token, p.wallet).Sit(c.t.Context(), game, "")
	if err != nil {
		c.t.Fatal(err)
	}
	return session
}

func (c *cluster) playOnTwoDevices(p purse) {
	phone, laptop := c.newDevice(p, "harbor-lines"), c.newDevice(p, "harbor-lines")
	bet := client.Bet{Mode: "base", StakeMinor: 100}
	for i, device := range []*client.Session{phone, phone, phone, phone, phone, phone, laptop, phone} {
		if played, err := device.Play(c.t.Context(), bet); err != nil || played.GetStep() != uint64(i+1) {
			c.t.Fatalf("click %d returned %v, %v", i+1, played, err)
		}
	}
	c.empty(p)
	if played, err := laptop.Play(c.t.Context(), bet); client.CodeOf(err) != "insufficient_funds" {
		c.t.Errorf("a click on an empty wallet returned %v, %v", played, err)
	}
	c.deposit(c.client, p, 100_000)
}

func (c *cluster) abandonBeforeFailover(p purse) {
	session, module := c.newDevice(p, "ember-vault"), c.moduleFile("ember-vault")
	bought, err := session.Play(c.t.Context(), client.Bet{Mode: "buy", StakeMinor: 10})
	if err != nil {
		c.t.Fatal(err)
	}
	verify := []string{"round", "verify", "--module", module, "--round", bought.GetRound()}
	if r := c.run(verify...); r.code != 12 || !strings.Contains(r.stdout, "cannot be verified yet") {
		c.t.Errorf("an open round: exit code %d\n%s%s", r.code, r.stdout, r.stderr)
	}
	kill(c.t, c.pidOf(bought.GetPosition().GetNode()))
	c.changeBrand(&edgereelv1.SetBrandRequest{AbandonedAfterMs: new(int64(1000))})
	poll.Until(c.t, "the session is still open", 2*time.Minute, func() bool {
		found, err := c.client.Player(p.token, p.wallet).GetWallet(c.t.Context(), false)
		return err == nil && len(found.GetWallet().GetSessions()) == 1
	})
	var report struct {
		Resolution string
		PaidMinor  int64 `json:"paid_minor"`
	}
	c.ask(&report, verify...)
	if _, balance := c.read(p); report.Resolution != "play_on" || balance != bought.GetBalanceMinor()+report.PaidMinor {
		c.t.Errorf("the balance went from %d to %d after %+v", bought.GetBalanceMinor(), balance, report)
	}
	if _, err := session.Play(c.t.Context(), client.Bet{Mode: "base", StakeMinor: 10}); err != nil {
		c.t.Errorf("the returning player cannot start a round: %v", err)
	}
	if r := c.run("ledger", "verify"); r.code != 0 {
		c.t.Errorf("ledger verify: exit code %d\n%s%s", r.code, r.stdout, r.stderr)
	}
}
