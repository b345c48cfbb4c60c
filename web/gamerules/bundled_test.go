package gamerules

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/games"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// Each win that a bundled module shows must be the one in its pay table.
func TestBundledPayTablesAgreeWithTheModules(t *testing.T) {
	storm := func(name string) []byte {
		return must(os.ReadFile(filepath.Join("..", "..", "games", "storm-peak", name)))
	}
	for _, game := range append(games.All(), games.Game{ID: "storm-peak", Wasm: storm("storm-peak.wasm"), Rules: storm("rules.json")}) {
		t.Run(game.ID, func(t *testing.T) {
			host := must(gamelogic.NewHost(t.Context(), gamelogic.HostConfig{Allow: [][32]byte{sha256.Sum256(game.Wasm)}}))
			defer host.Close()
			module := must(host.Load(t.Context(), game.Wasm))
			if err := Check(game.Rules, module.Manifest()); err != nil {
				t.Fatal(err)
			}
			rules, sim := must(Decode(game.Rules)), must(module.NewSimulator(t.Context()))
			defer sim.Close()
			stream, paid := gamelogic.NewStream([32]byte{1}, module.Digest(), 0), map[string]bool{}
			for range 10_000 {
				out := must(sim.Play(gamelogic.Step{Mode: "base", Action: "spin", StakeMinor: testStake, Draws: stream.Step()}))
				for _, win := range winsOf(t, game.ID, out.Presentation) {
					paid[win.Symbol] = true
					if want := listedPay(rules, win) * cmp.Or(win.Ways, 1) * cmp.Or(win.Multiplier, 1); win.Win != want {
						t.Fatalf("the module paid %+v, but the pay table gives %d", win, want)
					}
				}
			}
			for _, row := range rules.PayTable {
				if !paid[row.Symbol] || rules.Languages["id"].Symbols[row.Symbol] == "" {
					t.Errorf("%s never paid, or has no Indonesian name", row.Symbol)
				}
			}
		})
	}
}

const testStake = 10

type shownWin struct {
	Symbol                  string
	Count, Ways, Multiplier int64
	Win                     int64 `json:",string"`
}

func winsOf(t *testing.T, game string, presentation []byte) []shownWin {
	t.Helper()
	var shown struct {
		Lines, Wins []shownWin
		Scatters    int64
		ScatterWin  int64 `json:"scatter_win,string"`
	}
	if err := json.Unmarshal(presentation, &shown); err != nil {
		t.Fatal(err)
	}
	if shown.ScatterWin > 0 {
		scatter := cmp.Or(map[string]string{"comet-spins": "portal"}[game], "moth")
		shown.Wins = append(shown.Wins, shownWin{Symbol: scatter, Count: shown.Scatters, Win: shown.ScatterWin})
	}
	return append(shown.Wins, shown.Lines...)
}

func listedPay(rules *Rules, win shownWin) int64 {
	for _, row := range rules.PayTable {
		for _, pay := range row.Pays {
			var from, to int64
			_, _ = fmt.Sscanf(strings.Replace(pay.Count, "+", "-999", 1), "%d-%d", &from, &to) // a single count leaves to at 0
			if row.Symbol == win.Symbol && from <= win.Count && win.Count <= max(from, to) {
				return int64(math.Round(must(strconv.ParseFloat(pay.WinX, 64)) * testStake))
			}
		}
	}
	return 0
}
