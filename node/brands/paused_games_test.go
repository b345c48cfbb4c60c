package brands

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/wallet"
)

func TestChange_APausedGameKeepsItsSettings(t *testing.T) {
	const settings = `"version":"1.0.0","modes":["base"],"bets":[{"currency":"EUR","max_round_cost_minor":20}]`
	catalogue := func(fields string) string { return `"catalogue":{"games":[{"game":"lines",` + fields + `}]}` }
	running, err := change(t, nil, `"create":true,"jurisdiction":"MT",`+catalogue(settings))
	if err != nil {
		t.Fatal(err)
	}
	pause := catalogue(settings + `,"paused":true`)
	if _, err := changeUnder(t, 9, running, pause); api.DetailOf(err).GetCode() != "not_activated" {
		t.Errorf("a pause before the activation returned %v", err)
	}
	paused, err := change(t, running, pause)
	if err != nil {
		t.Fatal(err)
	}
	if _, offered := paused.Offer("lines", "EUR"); offered || paused.PinnedVersion("lines") != "1.0.0" {
		t.Errorf("the paused catalogue is %+v", paused.Settings.Catalogue)
	}
	for fields, want := range map[string]string{
		settings:        "acme: games/lines/paused",
		`"paused":true`: "acme: games/lines/bets,games/lines/modes,games/lines/version",
	} {
		if _, err := change(t, paused, catalogue(fields)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s returned %v, want %q", fields, err, want)
		}
	}
	resumed, err := change(t, paused, catalogue(settings)+`,"allow_removal":["games/lines/paused"]`)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(running.Settings.Catalogue, resumed.Settings.Catalogue); diff != "" {
		t.Errorf("the resumed catalogue differs (-before +after):\n%s", diff)
	}
}

func TestChange_ChecksAPausedGameWhenItResumes(t *testing.T) {
	withdrawn := &wallet.OperatorCatalogue{Games: []wallet.OfferedGame{{Game: "lines", Version: "0.9.0"}}}
	current := &wallet.Operator{
		Operator: "acme", Jurisdiction: "MT", Settings: &wallet.OperatorSettings{Revision: 1, Catalogue: withdrawn},
	}
	const entry = `{"game":"lines","version":"0.9.0"`
	paused, err := change(t, current, `"catalogue":{"games":[`+entry+`,"paused":true}]}`)
	if err != nil {
		t.Fatal(err)
	}
	for games, want := range map[string]string{
		entry + `}`: "cannot be pinned",
		entry + `,"paused":true},{"game":"line","paused":true}`: `no released game "line"`,
	} {
		_, err := change(t, paused, `"catalogue":{"games":[`+games+`]},"allow_removal":["games/lines/paused"]`)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s returned %v, want %q", games, err, want)
		}
	}
}
