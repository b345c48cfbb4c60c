// Package unitgame derives a game with a unit stake from Comet Spins, by editing its manifest.
package unitgame

import (
	"bytes"
	"fmt"
	"testing"
)

// ID is the game's id. Its unit stake is 10, and its mode "buy" costs 75.25 stakes.
const ID = "comet-units"

// Sheet is the game's PAR sheet.
const Sheet = `{"par":1,"id":"comet-units","version":"1.0.0","name":"Comet Units","method":"as Comet Spins","stake_multiple_minor":1,"modes":[
{"id":0,"name":"base","cost_x100":100,"rtp":"0.958926400396","hit_frequency":"0.294490635760","max_win_x":800},
{"id":1,"name":"buy","cost_x100":7525,"rtp":"0.961823625632","hit_frequency":"1.000000000000","max_win_x":800}]}`

// From returns the game's module, given that of Comet Spins 1.0.0.
func From(t testing.TB, wasm []byte) []byte {
	t.Helper()
	for old, replacement := range map[string]string{
		"comet-spins":                 ID,
		"Comet Spins":                 "Comet Units",
		`"stake_multiple_minor":10`:   `"unit_stake":10`,
		`7500,"rtp":"0.965029704384"`: `7525,"rtp":"0.961823625632"`,
	} {
		if bytes.Count(wasm, utf16(old)) != 1 {
			t.Fatalf("the module does not contain %s exactly once", old)
		}
		wasm = bytes.Replace(wasm, utf16(old), utf16(fmt.Sprintf("%-*s", len(old), replacement)), 1)
	}
	return wasm
}

// utf16 encodes ASCII text as AssemblyScript stores it.
func utf16(text string) (b []byte) {
	for _, c := range []byte(text) {
		b = append(b, c, 0)
	}
	return b
}
