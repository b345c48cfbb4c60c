//go:build unix

package dev

import (
	"testing"

	"github.com/edgereel/edgereel/chaos/load"
	"github.com/edgereel/edgereel/internal/testkit/tier"
)

func TestRun_SeamlessSurvivesARestart(t *testing.T) {
	tier.CI(t)
	dir, wantMinor := t.TempDir(), int64(fundingMinor)
	for range 2 {
		r := runDev(t, Options{Data: dir, Seamless: true, NoBackup: true})
		file := r.awaitFile(t, dir)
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
		wantMinor += played.WinTotalMinor - played.StakeTotalMinor
		if got := balance(t, file); got != wantMinor {
			t.Errorf("the balance is %d, want %d", got, wantMinor)
		}
		if err := r.stop(); err != nil {
			t.Fatal(err)
		}
	}
}
