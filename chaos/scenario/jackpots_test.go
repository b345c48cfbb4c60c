package scenario

import (
	"bytes"
	"strings"
	"testing"
)

func TestParse_RefusesUnreachableWins(t *testing.T) {
	_, text, err := Ready("jackpot-wins")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range [][3]string{
		{"at_win: paid", "at_win: won", "valid steps: polled"},
		{"jackpots: true", "jackpots: false", "needs load.jackpots"},
		{"jackpots: true", "launches: true", "needs players at the transfer brand"},
		{"await_return: true", "await_return: false", "await_return"},
	} {
		if _, err := Parse("x.yaml", bytes.ReplaceAll(text, []byte(c[0]), []byte(c[1]))); err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("%s: got %v, want %q", c[1], err, c[2])
		}
	}
}
