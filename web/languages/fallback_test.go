package languages

import (
	"slices"
	"strings"
	"testing"
)

func supply(t *testing.T, texts ...string) Supplied {
	t.Helper()
	supplied := Supplied{}
	for _, text := range texts {
		f, _, err := Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		supplied[f.Language] = f.Pack()
	}
	return supplied
}

func chainOf(t *testing.T, supplied Supplied, wanted ...string) Chain {
	t.Helper()
	chain, err := supplied.For(wanted...)
	if err != nil {
		t.Fatal(err)
	}
	return chain
}

func TestFor_Order(t *testing.T) {
	var texts []string
	for _, tag := range []string{"pt", "pt-BR", "es-MX", "zh-Hans", "zh-Hant", "sr-Latn", "iw", "id", "en-US"} {
		texts = append(texts, `{"language":"`+tag+`","page":{"spin":"x"}}`)
	}
	supplied := supply(t, texts...)
	for wanted, want := range map[string]string{
		"pt-BR": "pt-BR pt en", "PT_br": "pt-BR pt en", "pt": "pt en", "pt-PT": "pt en",
		"es": "es-MX en", "es-AR": "es-MX en", "zh-TW": "zh-Hant en", "zh": "zh-Hans en", "sr": "en",
		"he": "he en", "iw-IL": "he en", "id-ID": "id id en", "en-US": "en-US en", "en-GB": "en",
		"ja": "en", "": "en", "<b>": "en", "und": "en", "ja,pt": "pt en", ",pt": "pt en", "en,pt": "en",
	} {
		var got []string
		for _, f := range chainOf(t, supplied, strings.Split(wanted, ",")...) {
			got = append(got, f.Language)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q uses %v, want %s", wanted, got, want)
		}
	}
	if _, err := (Supplied{"pt": []byte("corrupt")}).For("pt"); err == nil {
		t.Error("a corrupt file was read")
	}
}

func TestFor_PrefersThePlayersScript(t *testing.T) {
	for _, test := range []struct{ files, wanted, want string }{
		{"zh zh-Hant", "zh-TW", "zh-Hant zh en"},
		{"zh zh-Hant", "zh-CN", "zh en"},
		{"zh zh-TW", "zh-Hant", "zh-TW zh en"},
		{"zh zh-TW", "zh-HK", "zh-TW zh en"},
		{"zh-Hant zh-HK", "zh-HK", "zh-HK zh-Hant en"},
		{"zh-HK zh-TW", "zh-Hant-TW", "zh-TW en"},
		{"zh-TW", "zh-Hans-TW", "en"},
		{"sr", "sr-Latn", "sr en"},
		{"no", "nb-NO", "no en"},
		{"nb", "no", "nb en"},
	} {
		var texts, got []string
		for tag := range strings.FieldsSeq(test.files) {
			texts = append(texts, `{"language":"`+tag+`","page":{"spin":"x"}}`)
		}
		for _, f := range chainOf(t, supply(t, texts...), test.wanted) {
			got = append(got, f.Language)
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("%+v: got %v", test, got)
		}
	}
}

func TestChain_EachTextFallsBack(t *testing.T) {
	chain := chainOf(t, supply(t,
		`{"language":"pt-BR","page":{"spin":"Girar"}}`,
		portuguese(`"spin":"Rodar","close":"Fechar","bonus":"Bonus","prompt":"Press Spin or the space bar"`),
		`{"language":"en","page":{"stake":"Bet"}}`,
	), "pt-BR")
	merged, untranslated := chain.Merged(), chain.Untranslated()
	for key, want := range map[string]struct {
		text      string
		inEnglish bool
	}{
		"spin": {"Girar", false}, "close": {"Fechar", false}, "bonus": {"Bonus", false},
		"prompt": {"Press Spin or the space bar", true}, "stake": {"Bet", true}, "balance": {"Balance", true},
	} {
		if got, named := merged.Page[key].String(), slices.Contains(untranslated, "page."+key); got != want.text || named != want.inEnglish {
			t.Errorf("%s is %q, and named as untranslated: %t", key, got, named)
		}
	}
	if merged.count() != english().count() || english().Page["spin"].String() != "Spin" {
		t.Errorf("the merged file has %d texts, and the English one says %s", merged.count(), english().Page["spin"])
	}
}
