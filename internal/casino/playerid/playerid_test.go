package playerid_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/internal/casino/playerid"
)

func TestForms(t *testing.T) {
	for _, c := range []struct{ id, changed, others string }{
		{"0077001", "77001 077001 '0077001 77001.00", "770010 77001.5"},
		{"000", "0", "1"},
		{"+4917012", "4917012", "17012"},
		{"McDonald", "MCDONALD mcdonald Mcdonald", "MacDonald"},
		{"José", "Jose\u0301 JOSÉ jose JosÃ© Jos?", "Jos Josh"},
		{"Søren.Weiß", "SOREN.WEISS", "SørenWeiß"},
		{"123456789012345678", "123456789012345000 123456789012346000", "123456789012345679"},
	} {
		for want, list := range map[bool]string{true: c.id + " " + c.changed, false: c.others} {
			for listed := range strings.FieldsSeq(list) {
				if slices.Contains(playerid.Forms(c.id), playerid.Fold(listed)) != want {
					t.Errorf("%q resembles %q: want %t", listed, c.id, want)
				}
			}
		}
	}
}

func TestIsExponent(t *testing.T) {
	for id, want := range map[string]bool{"1.23457E+11": true, "1,2e+11": true, "1.2E11": true, "1E+15": true, "7e12": false, "1.2": false} {
		if playerid.IsExponent(id) != want {
			t.Errorf("%q: want %t", id, want)
		}
	}
}

func TestHasHeader(t *testing.T) {
	for list, want := range map[string]bool{
		"Customer ID,ann": true, "player_id,7": true, "ID": true, "Kundennummer,7": true, "Numéro du joueur,7,a8": true,
		"player1,7": false, "erik,7": false, "Ann Lee,bob": false, "Ann Lee": false, "7,id": false, "s,7": false,
	} {
		if playerid.HasHeader(strings.Split(list, ",")) != want {
			t.Errorf("%q: want %t", list, want)
		}
	}
}
