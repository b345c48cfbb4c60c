package scenario

import (
	"strings"
	"testing"
)

func TestOwnClients_Refusals(t *testing.T) {
	const head = "version: 1\nname: x\nproves: One. Two.\nmethod: [{at: 1s, fault: kill, select: count=1, for: 1s}]\n"
	for rest, want := range map[string]string{
		"load: {arrivals_per_second: 5}":                                "need load.own_clients",
		"slo: {handshakes_per_player: 1}":                               "need load.own_clients",
		"load: {own_clients: true, arrivals_per_second: -1}":            "must be positive",
		"load: {own_clients: true}\nslo: {handshakes_per_player: .nan}": "must be positive",
		"load: {own_clients: true, players: 2000}":                      "at most 1266 players",
		"load: {own_clients: true, think: 11s}":                         "at most 10s",
		"load: {own_clients: true, think: 5s}":                          "at least 11s",
	} {
		if _, err := Parse("x.yaml", []byte(head+rest)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", rest, err, want)
		}
	}
}
