package gamerules

import (
	"os"
	"testing"

	"github.com/edgereel/edgereel/games"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func TestBundledPayTablesAreTranslated(t *testing.T) {
	storm := games.Game{ID: "storm-peak", Rules: must(os.ReadFile("../../games/storm-peak/rules.json"))}
	for _, game := range append(games.All(), storm) {
		rules := must(Decode(game.Rules))
		for _, row := range rules.PayTable {
			if rules.Languages["id"].Symbols[row.Symbol] == "" {
				t.Errorf("%s of %s has no Indonesian name", row.Symbol, game.ID)
			}
		}
	}
}
