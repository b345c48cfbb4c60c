package gamerules

import (
	"math"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/web/languages"
)

func TestWithJackpot(t *testing.T) {
	pool := &wallet.JackpotPool{ID: "gold", Tiers: []wallet.JackpotTier{
		{Name: "mini", RatePPM: 5000, SeedMinor: 1000, OddsMinor: 500_000}, {Name: "grand", RatePPM: 2500, SeedMinor: 50_000, CapMinor: 550_000},
	}}
	file, _, err := languages.Parse(`{"language":"pt","jackpot":{"title":"Acumulado","tier":"{rate} para {tier}, desde {seed}."}}`)
	if err != nil {
		t.Fatal(err)
	}
	rulesIn := func(tag string) string {
		return `{"language":"` + tag + `","lines":[[1]],"sections":[{"title":"Studio"}]}`
	}
	for _, test := range []struct {
		rules, language string
		want            []string
	}{
		{"", "ID-id", []string{`{"language":"id"`, "menambah 1% ", "10,00 EUR", "0,25%"}},
		{rulesIn("de"), "en", []string{
			`{"language":"de","lines":[[1]]`, "Studio", `"language":"en"`, "adds 1% ", "mini pot starts at 10.00 EUR", "grows by 0.5% ", "divided by 5,000.00 EUR",
			"every 1,000,000.00 EUR", "limit of 5,500.00 EUR", "first 4,000.00 EUR", "same time", "since. A pot with a limit is an exception",
			`"A round wins it with a chance of its cost divided by ",{"minor":"500000","currency":"EUR","exponent":2}`, `grows by ",{"ratio":0.005}`,
		}},
		{rulesIn("de"), "de", []string{"adds 1\u00a0% ", "divided by 5.000,00 EUR"}},
		{rulesIn("en"), "pt-BR", []string{`{"language":"en"`, `"language":"pt"`, "Acumulado", "0,5% para mini, desde 10,00 EUR. A round wins"}},
		{rulesIn("pt-PT"), "ja", []string{"0.5% para mini"}},
		{rulesIn("id"), "", []string{"dibagi 5.000,00 EUR"}},
	} {
		got, err := WithJackpot(test.rules, test.language, languages.Supplied{"pt": file.Pack()}, pool, wallet.Currency{Code: "EUR", Exponent: 2})
		for _, part := range test.want {
			if err != nil || !strings.Contains(got, part) || strings.Contains(got, "null") {
				t.Errorf("%s: want %q in %s: %v", test.language, part, got, err)
			}
		}
	}
}

// The brand's file is from before these sentences existed.
func TestWithJackpot_SaysWhatHappensAtTheCap(t *testing.T) {
	file, _, err := languages.Parse(`{"language":"de","jackpot":{"capped":"Grenze {cap}, im Mittel je {odds}.","chance":"Proportional bis {cost}."}}`)
	if err != nil {
		t.Fatal(err)
	}
	capped, uncapped := wallet.JackpotTier{RatePPM: 5000, SeedMinor: 1000, CapMinor: 1500}, wallet.JackpotTier{RatePPM: 5000, SeedMinor: 1000, OddsMinor: 5000}
	for _, test := range []struct {
		tier                  wallet.JackpotTier
		rule                  uint8
		slow, disproportional bool
	}{
		{uncapped, 0, false, false}, {capped, 0, true, false}, {capped, wallet.CapRuleShard, true, true}, {capped, wallet.CapRuleEqualShares, false, true},
	} {
		pool := &wallet.JackpotPool{Tiers: []wallet.JackpotTier{test.tier}, CapRule: test.rule}
		got, err := WithJackpot("", "de", languages.Supplied{"de": file.Pack()}, pool, wallet.Currency{Code: "EUR", Exponent: 2})
		if err != nil || strings.Contains(got, "for many rounds") != test.slow || strings.Contains(got, "no better chance") != test.disproportional {
			t.Errorf("%+v: %s: %v", test, got, err)
		}
	}
}

func TestLocale_MoneyIsExact(t *testing.T) {
	for _, test := range []struct {
		language string
		amount   amount
		want     string
	}{
		{"pt-BR", amount{1_000_000, "BRL", 2}, "10.000,00 BRL"},
		{"no", amount{1_250, "NOK", 2}, "12,50 NOK"},
		{"ja", amount{1_000_000, "JPY", 0}, "1,000,000 JPY"},
		{"hi", amount{1_000_000_005, "INR", 2}, "1,00,00,000.05 INR"},
		{"fa", amount{1_250, "KWD", 3}, "۱٫۲۵۰ KWD"},
		{"en", amount{math.MaxInt64, "BTC", 8}, "92,233,720,368.54775807 BTC"},
		{"en", amount{99_999_999, "BTC", 8}, "0.99999999 BTC"},
		{"<b>", amount{1, "BTC", 8}, "0.00000001 BTC"},
	} {
		if got := localeOf(test.language).money(test.amount); got != test.want {
			t.Errorf("%s: got %s, want %s", test.language, got, test.want)
		}
	}
}

func TestWithJackpot_DisplayNameStaysText(t *testing.T) {
	tiers := []wallet.JackpotTier{{Name: "flash", RatePPM: 5000, SeedMinor: 1000, OddsMinor: 500_000}}
	got, err := WithJackpot("", "en", nil, &wallet.JackpotPool{Tiers: tiers, DisplayNames: []string{"雷 {seed} %s"}}, wallet.Currency{Code: "EUR", Exponent: 2})
	if want := "The 雷 {seed} %s pot starts at 10.00 EUR"; err != nil || !strings.Contains(got, want) {
		t.Errorf("want %q in %s: %v", want, got, err)
	}
}
