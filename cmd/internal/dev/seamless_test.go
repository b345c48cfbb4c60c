//go:build unix

package dev

import (
	"net/http"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/testcasino"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// playFive runs a cluster for five rounds, and returns the balance that it has checked after them.
func playFive(t *testing.T, o Options, openingMinor int64) int64 {
	t.Helper()
	r := runDev(t, o)
	file := r.awaitFile(t, o.Data)
	cfg, err := file.ClientConfig()
	if err != nil {
		t.Fatal(err)
	}
	cfg.Budget = patience
	p := file.Players[0]
	played, err := load.Run(t.Context(), load.Config{
		Client: cfg, Seats: []load.Seat{{Player: p.Player, Wallet: p.Wallet, Token: p.Token}}, Game: "harbor-lines", Mode: "base", StakeMinor: 100, Rounds: 5,
	})
	if err != nil || played.Rounds != 5 {
		t.Fatalf("played %d rounds: %v", played.Rounds, err)
	}
	wantMinor := openingMinor + played.WinTotalMinor - played.StakeTotalMinor
	if got := balance(t, file); got != wantMinor {
		t.Errorf("the balance is %d, want %d", got, wantMinor)
	}
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	return wantMinor
}

func TestRun_SeamlessSurvivesARestart(t *testing.T) {
	tier.CI(t)
	o := Options{Data: t.TempDir(), Seamless: true, NoBackup: true}
	playFive(t, o, playFive(t, o, fundingMinor))
}

func TestRun_OwnWallet(t *testing.T) {
	tier.CI(t)
	casino, err := testcasino.Start(t.TempDir(), func(server http.Handler) http.Handler { return server })
	if err != nil {
		t.Fatal(err)
	}
	defer casino.Close()
	at := casino.Settings("")[0]
	o := Options{Data: t.TempDir(), NoBackup: true, Wallet: OwnWallet{URL: at.URL, KeyFile: at.KeyFile, Player: "test-1"}}
	if o.CheckWallet() == nil {
		t.Error("a wallet without a token is accepted")
	}
	o.Wallet.Token, o.Wallet.Currency = "wrong", "usdt"
	if err := o.CheckWallet(); err == nil || !strings.Contains(err.Error(), "--wallet-decimals") {
		t.Errorf("USDT without its decimals gives %v", err)
	}
	o.Wallet.Decimals = new(uint8(6))
	if err := o.CheckWallet(); err != nil {
		t.Error(err)
	}
	if err := Run(t.Context(), o); err == nil || !strings.Contains(err.Error(), "PAM_ERR_SESSION_NOT_FOUND") {
		t.Errorf("a wrong token gives %v", err)
	}
	o.Wallet.Token = casino.Login(casino.Deposit("test-1", wallet.Currency{Code: "USDT", Exponent: 6}, 7000), "today")
	if want, got := playFive(t, o, 7000), casino.BalanceMinor(o.Wallet.Token); got != want {
		t.Errorf("the casino has %d, want %d", got, want)
	}
}
