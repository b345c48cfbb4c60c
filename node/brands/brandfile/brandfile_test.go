package brandfile

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// savedForms returns a value as the CLI prints it and as editors save it.
func savedForms(t *testing.T, value any) []string {
	t.Helper()
	var asYAML bytes.Buffer
	if err := WriteYAML(&asYAML, value); err != nil {
		t.Fatal(err)
	}
	compact, _ := json.Marshal(value)
	indented, _ := json.MarshalIndent(value, "", "\t")
	windows := func(text string) string { return "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n") }
	return []string{asYAML.String(), string(compact), windows(string(indented)), windows("# comment\n\n" + asYAML.String())}
}

func TestRead_AcceptsWhatIsShown(t *testing.T) {
	bets := []*edgereelv1.Bets{{Currency: "IDR", LevelsMinor: []int64{20, 1<<53 + 1}, DefaultMinor: 20, MaxRoundCostMinor: 500}}
	for _, want := range []*edgereelv1.Catalogue{{}, {Bets: bets, Games: []*edgereelv1.CatalogueGame{{Game: "777"}, {Game: "null", Modes: []string{"no"}, Bets: bets}}}} {
		for _, text := range savedForms(t, CatalogueOf(want)) {
			if got, err := ReadCatalogue(strings.NewReader(text)); err != nil || !proto.Equal(got.GetCatalogue(), want) || got.GetJackpots() != nil {
				t.Errorf("%q was read as {%v}: %v", text, got, err)
			}
		}
	}
	want, err := BuiltInProfile("GB")
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range savedForms(t, ProfileOf(want)) {
		if got, err := ReadProfile(strings.NewReader(text)); err != nil || !proto.Equal(got.GetProfile(), want) {
			t.Errorf("%q was read as {%v}: %v", text, got, err)
		}
	}
}

func TestReadCatalogue_NamesTheCause(t *testing.T) {
	for _, test := range [][2]string{
		{"# nothing\n", "empty"},
		{"games: null\n", "lists no games"},
		{"games:\n- game: a\n  modes:\n", `line 3: "modes" has no value`},
		{"games: []\nbets:\n- max_round_cost_minor: #500", `line 3: "max_round_cost_minor" has no value`},
		{"games: []\nbets:\n- levels_minor: [1.00]", `line 3: "1.00" is not a whole number`},
		{"games:\n- game: a\n  mode: [base]", `line 3: unknown key "mode"`},
		{"games:\n\t- game: a", "line 2 is indented with a tab"},
		{"games:\n- game:\u00a0a", "line 2 has a non-breaking space"},
		{"```yaml\ngames: []\n```", "line 1 is a Markdown fence"},
		{"// spring\n{\"games\":[]}", "use # for comments"},
		{"jackpots:\n", `"jackpots" has no value`},
		{"jackpots: []\nbets: []", "lists no games"},
		{"jackpots:\n- tiers:\n  - rate_ppm: 0.5%", "5000 for 0.5%"},
		{"games: [a]", "line 1: the value has the wrong form"},
		{"games: []\ngames: []", "already defined"},
		{"games: []\n---\ngames: []", "more than one document"},
		{"schema: 2\ngames: []", "schema 2"},
		{"games:\n" + strings.Repeat("- game: a\n", 10_000), "the catalogue has 10000 games; the limit is 1000"},
		{strings.Repeat(" ", maxFileBytes+1), "larger than the limit"},
	} {
		if _, err := ReadCatalogue(strings.NewReader(test[0])); err == nil || !strings.Contains(err.Error(), test[1]) {
			t.Errorf("%.50q returned %v, want %q", test[0], err, test[1])
		}
	}
}

func TestReadCatalogue_AcceptsTheMostGames(t *testing.T) {
	if req, err := ReadCatalogue(strings.NewReader("games:\n" + strings.Repeat("- game: a\n", 1000))); len(req.GetCatalogue().GetGames()) != 1000 {
		t.Errorf("1,000 games were not read: %v", err)
	}
}

func TestReadCatalogue_Jackpots(t *testing.T) {
	pool := &edgereelv1.JackpotPool{Id: "777", Name: "Gold: #1", Currency: "EUR", Games: []string{"no"}, Paused: true, Tiers: []*edgereelv1.JackpotTier{
		{Name: "mini", RatePpm: 1, SeedMinor: 2, OddsMinor: 1<<53 + 1}, {Name: "grand", RatePpm: 3, CapMinor: 4},
	}}
	files := map[string]*edgereelv1.SetBrandRequest{"jackpots: []": {Jackpots: &edgereelv1.JackpotPools{}}}
	for _, text := range savedForms(t, CatalogueOf(nil, pool)) {
		files[text] = &edgereelv1.SetBrandRequest{Catalogue: &edgereelv1.Catalogue{}, Jackpots: &edgereelv1.JackpotPools{Pools: []*edgereelv1.JackpotPool{pool}}}
	}
	for text, want := range files {
		if got, err := ReadCatalogue(strings.NewReader(text)); err != nil || !proto.Equal(got.GetCatalogue(), want.GetCatalogue()) || !proto.Equal(got.GetJackpots(), want.GetJackpots()) {
			t.Errorf("%q was read as {%v}: %v", text, got, err)
		}
	}
}

func TestRead_NamesTheKeysThatAreTurnedOff(t *testing.T) {
	catalogue, err := ReadCatalogue(strings.NewReader(`{bets: [{currency: EUR, max_round_cost_minor: 0, levels_minor: null}],
games: [{game: 777, modes: [], bets: [], version: ""}, {game: b}], jackpots: [{id: gold, currency: EUR, paused: no}]}`))
	if got := strings.Join(catalogue.GetAllowRemoval(), " "); err != nil || got != "bets/EUR/max_round_cost_minor games/777/bets games/777/modes jackpots/gold/paused" {
		t.Errorf("the catalogue names %q: %v", got, err)
	}
	profile, err := ReadProfile(strings.NewReader("{min_cycle_ms: 0, no_feature_buy: true, presentation: {no_turbo: false}}"))
	if got := strings.Join(profile.GetAllowRemoval(), " "); err != nil || got != "min_cycle_ms presentation/no_turbo" {
		t.Errorf("the profile names %q: %v", got, err)
	}
}
