//go:build unix

package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/testkit/unitgame"
)

// oddStakeMinor makes the wins and the feature buy of unitgame fractional.
const oddStakeMinor = 7

func writeUnitGame(t *testing.T) (module, sheet string) {
	t.Helper()
	module, sheet = filepath.Join(t.TempDir(), "game.wasm"), filepath.Join(t.TempDir(), "par.json")
	wasm := unitgame.From(t, readFile(t, "../../../games/comet-spins/comet-spins.wasm"))
	if err := errors.Join(os.WriteFile(module, wasm, 0o600), os.WriteFile(sheet, []byte(unitgame.Sheet), 0o600)); err != nil {
		t.Fatal(err)
	}
	return module, sheet
}

// buyOddBonus plays a bought round and retries each step. It returns the player's exact net
// win, computed from the presentations, and the last response.
func buyOddBonus(ctx context.Context, player *client.Player) (net *big.Rat, last *edgereelv1.PlayResponse, err error) {
	opened, err := player.OpenSession(ctx, unitgame.ID, fmt.Sprint(time.Now().UnixNano()), "odd")
	if err != nil {
		return nil, nil, err
	}
	net = big.NewRat(-7525*oddStakeMinor, 100)
	req := &edgereelv1.PlayRequest{Wallet: player.Wallet(), Session: opened.GetSession().GetSession(), Mode: "buy", StakeMinor: oddStakeMinor, Action: 1}
	for req.Step = 1; last == nil || last.GetRoundOpen(); req.Step, req.StakeMinor = req.GetStep()+1, 0 {
		if last, err = player.Play(ctx, req); err != nil {
			return nil, nil, err
		}
		again, err := player.Play(ctx, req)
		var shown struct{ Win json.Number }
		if err := errors.Join(err, json.Unmarshal(last.GetPresentation(), &shown)); err != nil {
			return nil, nil, err
		}
		again.Position.Node = last.GetPosition().GetNode()
		units, ok := new(big.Rat).SetString(shown.Win.String())
		if !ok || !proto.Equal(last, again) || last.GetUnitStake() == 0 {
			return nil, nil, fmt.Errorf("the step returned {%v}, and its retry {%v}", last, again)
		}
		net.Add(net, units.Mul(units, big.NewRat(last.GetStakeMinor(), last.GetUnitStake())))
	}
	_, err = player.CloseSession(ctx, req.GetSession())
	return net, last, err
}

// TestLong_UnitStake takes a game from its studio to an auditor, at a stake that it does not divide.
func TestLong_UnitStake(t *testing.T) {
	tier.Long(t)
	module, sheet := writeUnitGame(t)
	c := startCluster(t, t.TempDir())
	for want, args := range map[string][]string{"cost 526.75": {"try"}, "exactly those at 20": {"simulate", "--rounds", "100"}} {
		if r := c.runAny(append([]string{"studio"}, append(args, module, "--mode", "buy", "--stake", "7")...)...); r.code != 0 || !strings.Contains(r.stdout+r.stderr, want) {
			t.Errorf("studio %s does not say %q: %+v", args[0], want, r)
		}
	}
	c.awaitActivation()
	c.studio("push", module, "--par", sheet, "--person", "ann", "--rounds", checkRounds)
	for _, step := range [][]string{{"approve"}, {"canary", "--share", "50%", "--wait"}, {"promote", "--wait"}} {
		c.studio(append(step, unitgame.ID+"@1.0.0", "--person", "bob", "--reason", "new game")...)
	}
	for _, s := range c.newSeats(3) {
		money := big.NewRat(500_000, 1)
		for range 3 {
			net, last, err := buyOddBonus(t.Context(), s.player)
			if err != nil {
				t.Fatal(err)
			}
			if money.Add(money, net).Cmp(gamelogic.ExactAmount(last.GetBalanceMinor(), last.GetCarryFraction())) != 0 {
				t.Errorf("the player should have %s: {%v}", money, last)
			}
			var replay struct {
				PaidMinor int64 `json:"paid_minor"`
			}
			if c.ask(&replay, "studio", "replay", "--module", module, "--round", last.GetRound()); replay.PaidMinor != last.GetRoundWinMinor() {
				t.Errorf("the record says that %d was paid: {%v}", replay.PaidMinor, last)
			}
		}
		c.checkExactStatement(s.wallet, money)
	}
	history := filepath.Join(t.TempDir(), "history.jsonl")
	c.ask(new(any), "play", "--game", unitgame.ID, "--players", "5", "--stake", "3", "--rounds", "300", "--history", history)
	c.ask(new(any), "ledger", "verify", "--history", history, "--module", module)
}

func (c *cluster) checkExactStatement(wallet string, want *big.Rat) {
	c.t.Helper()
	var statement struct {
		Lines []struct {
			ChangeMinor         int64 `json:"change_minor"`
			CarryChangeFraction int64 `json:"carry_change_fraction"`
		}
	}
	c.ask(&statement, "wallet", "statement", wallet, "--last", "1000")
	total := new(big.Rat)
	for _, line := range statement.Lines {
		total.Add(total, gamelogic.ExactAmount(line.ChangeMinor, line.CarryChangeFraction))
	}
	if total.Cmp(want) != 0 {
		c.t.Errorf("the statement adds up to %s, want %s", total, want)
	}
}

func TestLong_PagesUnitStake(t *testing.T) {
	tier.Long(t)
	run := pageTests(t)
	module, _ := writeUnitGame(t)
	c := &cluster{t: t, bin: program(t), home: t.TempDir()}
	run(launch(t, c.command("studio", "preview", module), syscall.SIGTERM), "unit-stake.test.js")
}
