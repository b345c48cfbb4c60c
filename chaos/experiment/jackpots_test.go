package experiment

import (
	"fmt"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/chaos/internal/prizes"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestJackpotDoubts(t *testing.T) {
	s, _, err := scenario.Ready("jackpot-wins")
	if err != nil {
		t.Fatal(err)
	}
	for want, tally := range map[string]*prizes.Tally{
		"[]":                                  {Transfer: 1, Seamless: 1, Capped: 1, Simultaneous: 1, Displays: 1},
		"aborted the jackpot prizes were not": nil,
		"aborted no player of the seamless":   {Transfer: 1},
		"aborted the capped":                  {},
		"aborted no two shards":               {},
		"money_broken too little":             {Violations: []string{"too little"}},
	} {
		if got := fmt.Sprint(jackpotDoubts(s, tally)); !strings.Contains(got, want) {
			t.Errorf("got %s, want %q", got, want)
		}
	}
}

func TestLong_JackpotWins(t *testing.T) {
	tier.Long(t)
	t.Log(runBuiltIn(t, "jackpot-wins").Jackpots)
}
