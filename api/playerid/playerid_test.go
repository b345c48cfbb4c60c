package playerid_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/api/playerid"
)

func TestForms(t *testing.T) {
	for _, c := range []struct{ id, changed, others string }{
		{"0077001", "77001 077001 '0077001 77001.00 77.001 77'001", "770010 77001.5"},
		{"000", "0", "1"},
		{"+4917012", "4917012", "17012"},
		{"McDonald", "MCDONALD mcdonald Mcdonald", "MacDonald"},
		{"José", "Jose\u0301 JOSÉ jose JosÃ© Jos?", "Jos Josh"},
		{"Søren.Weiß", "SOREN.WEISS", "SørenWeiß"},
		{"hanna77", `hanna77. Hanna77, "hanna77" (hanna77) <hanna77> @hanna77 hanna77?`, "hanna78 hanna7 hanna.77"},
		{"hanna77", "hanna77\u200b han\u00adna77", "hanna77+"},
		{"_hanna_", "hanna hanna_ _hanna_.", "_anna_"},
		{"0077001", "77001. #77001", "7700.1"},
		{"...", "", "--"},
		{"123456789012345678", "123456789012345000 123456789012346000", "123456789012345679"},
	} {
		for want, list := range map[bool]string{true: c.id + " " + c.changed, false: c.others} {
			for listed := range strings.FieldsSeq(list) {
				isForm := func(reading string) bool { return slices.Contains(playerid.Forms(c.id), reading) }
				if slices.ContainsFunc(playerid.Readings(listed), isForm) != want {
					t.Errorf("%q resembles %q: want %t", listed, c.id, want)
				}
			}
		}
	}
}
