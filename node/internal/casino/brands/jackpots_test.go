package brands

import (
	"strconv"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/internal/casino/jackpot"
)

func TestJackpots_OnePersonCannotChangeAPot(t *testing.T) {
	const pools = `"jackpots":{"pools":[{"id":"gold","currency":"EUR","games":["lines"],"tiers":[
		{"name":"mini","rate_ppm":11,"seed_minor":22,"odds_minor":3333},{"name":"grand","rate_ppm":44,"seed_minor":55,"cap_minor":6666}]}]}`
	current, err := change(t, nil, `"create":true,"jurisdiction":"MT",`+pools)
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range [][3]string{
		{"22", "23", "gold/mini cannot change"},
		{"3333", "3332", "gold/mini cannot change"},
		{"odds_minor", "cap_minor", "gold/mini cannot change"},
		{"44", "45", "gold/grand cannot change"},
		{"6666", "6665", "gold/grand cannot change"},
		{`"mini"`, `"mini","display_name":"Mini\u202e"`, "display_name of jackpot gold/mini has a line break or another control character"},
		{`"grand"`, `"grand","display_name":"Grand\n"`, "display_name of jackpot gold/grand has a line break"},
		{"lines", "line", "not a released game"},
		{"EUR", "eur", "ISO 4217"},
		{"3333", "0", "either odds_minor or cap_minor"},
	} {
		if _, err := change(t, current, strings.Replace(pools, test[0], test[1], 1)); err == nil || !strings.Contains(err.Error(), test[2]) {
			t.Errorf("%q returned %v", test, err)
		}
	}

	current.Settings.JackpotCluster = "before the restore"
	for _, step := range []struct {
		fields string
		pools  int
		held   bool
	}{
		{strings.Replace(pools, "11", "12", 1), 1, true},
		{`"catalogue":{"games":[{"game":"lines"}]}`, 1, true}, // as a program of v0.4.0 sends it
		{`"remove_catalogue":true`, 1, true},
		{`"jackpots":{}`, 0, true},
		{pools, 1, true},
		{`"resume_jackpots":true`, 1, false},
	} {
		if current, err = change(t, current, step.fields); err != nil || len(current.Jackpots()) != step.pools || current.JackpotsHeld("prod") != step.held {
			t.Fatalf("%+v led to %+v: %v", step, current.Jackpots(), err)
		}
	}
}

func TestHasRoom(t *testing.T) {
	var book jackpot.Book
	for i := range maxPots {
		book.Pots = append(book.Pots, jackpot.Pot{ID: jackpot.PotID{Operator: "acme", Pool: strconv.Itoa(i)}})
	}
	for pot, want := range map[jackpot.PotID]bool{{Operator: "acme", Pool: "new"}: false, {Operator: "acme", Pool: "7"}: true, {Operator: "rival"}: true} {
		if hasRoom(book, pot) != want {
			t.Errorf("%v: want %t", pot, want)
		}
	}
}
