package cli

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/client"
)

func TestReadPlayerList(t *testing.T) {
	for text, want := range map[string]string{
		"\ufeffanna\r\n\r\n# spring\r\n #7 \r\nanna": "anna,#7",
		"\xff\xfea\x00\r\x00\n\x00b\x00":             "a,b",
		"anna\nj\xfcrgen":                            "line 2: the text is not UTF-8: save the file as UTF-8",
		strings.Repeat("anna,", 30):                  "line 1 has more than 128 bytes: put one player id on each line",
		"\xff\xfea\x00\r\x00\n\x0012345\n": "line 2: text in another encoding seems to have been added to this UTF-16 file: " +
			"check that line, and save the file as UTF-8",
		"#\n": "the list has no players",
	} {
		players, err := readPlayerList("-", strings.NewReader(text))
		if err != nil {
			players = []string{err.Error()}
		}
		if got := strings.Join(players, ","); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestCampaign_StopsOnlyIfEverybodyWouldFail(t *testing.T) {
	players := slices.Repeat([]string{"anna"}, 4*bulkCalls)
	for code, stops := range map[string]bool{"player_blocked": false, "unknown_game": true} {
		var r campaignReport
		r.sendAll(t.Context(), players, func(string) (recipientReport, error) {
			return recipientReport{}, &client.Error{Effect: client.NotApplied, Code: code, Err: errors.New("refused")}
		})
		if (r.NotSent > 0) != stops || r.Failed+r.NotSent != len(players) || !strings.Contains(r.Recipients[r.Failed-1].Error, code) {
			t.Errorf("%s: %+v", code, r)
		}
	}
}

func TestReadPlayerList_RefusesWhatWouldNameAnotherPlayer(t *testing.T) {
	for line, want := range map[string]string{
		"erik # by phone": "comment", "erik;2027": "columns", `"erik"`: "quotes", "1.23457E+11": "rounded", "1,2e+11": "rounded", "1.2E11": "rounded",
		"j\xfcrgen": "UTF-8", "erik\u200b": "invisible", "erik\rfrida": "line endings",
	} {
		players, err := readPlayerList("-", strings.NewReader("\ufeffauth0|7e12\n"+line))
		if err == nil || !strings.HasPrefix(err.Error(), "line 2") || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %q, %v; want an error about %s", line, players, err, want)
		}
	}
}

func TestCampaign_TotalHasEveryWalletOnce(t *testing.T) {
	fresh := recipientReport{Rounds: 10}
	resent := recipientReport{Rounds: 10, Repeat: true, retried: true}
	old := recipientReport{Rounds: 10, Repeat: true}
	for want, recipients := range map[string][]recipientReport{
		"spring: 20 rounds granted (wallets: 2 now, 0 earlier":        {fresh, resent},
		"spring: 30 rounds granted in all (wallets: 2 now, 1 earlier": {fresh, resent, old, {Error: "refused"}},
	} {
		var out strings.Builder
		report := campaignReport{GrantID: "spring", Recipients: recipients}
		if err := report.print(&out, "granted"); err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("got %q, %v, want %q", out.String(), err, want)
		}
	}
}
