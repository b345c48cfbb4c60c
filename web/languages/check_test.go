package languages

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

func portuguese(page string) string { return `{"language":"pt","page":{` + page + `}}` }

func TestParse_BuiltInFilesAreCompleteAndValid(t *testing.T) {
	for _, text := range [][]byte{englishJSON, indonesianJSON} {
		f, warnings, err := Parse(string(text))
		if err != nil || warnings != nil {
			t.Fatal(err, warnings)
		}
		if missing := (Chain{f, english()}).Untranslated(); f.count() != english().count() || missing != nil {
			t.Errorf("%s has %d of %d texts, and has not translated %v", f.Language, f.count(), english().count(), missing)
		}
	}
}

func TestParse_NamesWhatIsWrong(t *testing.T) {
	for _, test := range [][2]string{
		{portuguese(`"won":"Ganhou {ganho}"`), "page.won has {ganho}, but must have {win}"},
		{portuguese(`"won":"Ganhou"`), "page.won has no placeholder, but must have {win}"},
		{portuguese(`"won":"{win} {win}"`), "has {win} {win}, but"},
		{portuguese(`"spin":"Girar {win}"`), "must have no placeholder"},
		{portuguese(`"won":"Ganhou {{win}}"`), "a brace"},
		{portuguese(`"spin":"{girar já}","won":"x"`), "page.spin has a brace that is not part of a placeholder; page.won has"},
		{portuguese(`"ways":{"one":"um modo","other":"modos"}`), "page.ways has no placeholder, but must have {count}"},
		{portuguese(`"ways":{"one":"{win}","other":"{count}"}`), "page.ways has {win}"},
		{portuguese(`"ways":{"one":"um modo"}`), `needs the plural form "other"`},
		{`{"language":"ru","page":{"ways":{"one":"один способ","other":"{count}"}}}`, `page.ways needs {count} in the plural form "one", which is used for 1 and 21`},
		{`{"language":"pl","page":{"ways":{"one":"jeden","few":"kilka","other":"{count}"}}}`, `"few", which is used for 2 and 3`},
		{portuguese(`"ways":{"plural":"{count}"}`), "use zero, one, two, few, many, other"},
		{portuguese(`"spin":{"other":"Girar"}`), "only a text with {count}"},
		{portuguese(`"spin":7`), "page.spin must be a string"},
		{portuguese(`"spin":"Gi\nrar"`), "line break"},
		{portuguese(`"spin":"Gi\u2028rar"`), "line break"},
		{portuguese(`"won":"\u202e{win}"`), "control character"},
		{portuguese(`"spin":"Cr\ufffddito"`), "lost in a conversion"},
		{portuguese(`"spin":"` + strings.Repeat("é", maxCharacters+1) + `"`), "longer than 1000"},
		{portuguese(`"x":"` + strings.Repeat("x", MaxBytes) + `"`), "larger than 56 KiB"},
		{portuguese(`"spin":"Girar"`) + strings.Repeat(" ", maxSavedBytes), "larger than 56 KiB"},
		{portuguese(`"spin":"Cr` + "\xe9" + `dito"`), "save the file as UTF-8"},
		{"{\x00}\x00", "save the file as UTF-8"},
		{portuguese("\n\n" + `"spin":"Girar",`), "line 3 is not valid JSON"},
		{"", "line 1 is not valid JSON"},
		{portuguese(`"spin":"Girar",` + "\n" + `"spin":"Rodar"`), `line 2 repeats the key "spin"`},
		{`{"language":"pt","page":{"spin":"Girar"},"note":[{"a":1},{"a":2}],"page":{"close":"Fechar"}}`, `repeats the key "page"`},
		{`["pt"]`, "must be a JSON object"},
		{`{"language":"pt","errors":{"cost":"{cost}"},"jackpot":{"odds":"%s"}}`, "must have {balance} {cost}; jackpot.odds has no placeholder"},
		{`{"language":"pt","page":"Girar"}`, "page must be an object"},
		{`{"language":"pt","spin":"Girar"}`, "no known text"},
		{`{"page":{"spin":"Girar"}}`, `key "language": "" is not a language tag`},
		{`{"language":"Portuguese"}`, "not a language tag"},
		{`{"language":"und"}`, "not a language tag"},
		{`{"language":"pt-u-nu-thai"}`, "not a language tag"},
		{strings.Replace(string(indonesianJSON), `"id"`, `"en"`, 1), "is still en"},
	} {
		if _, _, err := Parse(test[0]); !strings.Contains(fmt.Sprint(err), test[1]) {
			t.Errorf("%.80q: got %v, want %q", test[0], err, test[1])
		}
	}
}

func TestParse_KeepsTextsAsWritten(t *testing.T) {
	long := strings.Repeat("é", maxCharacters)
	for _, page := range []string{
		`"spin":"<b>Girar</b> & 100%s"`,
		`"returned":"{cost} → {win}"`,
		`"ways":{"few":"{count} modos","one":"um modo","other":"{count} modos"}`,
		`"spin":"` + "\u200fدَوِّر" + `"`,
		`"spin":"` + long + `"`,
	} {
		f, warnings, err := Parse(portuguese(page))
		if err != nil || warnings != nil || string(f.JSON()) != portuguese(page) {
			t.Errorf("%.80s: got %v, %v, %v", page, f, warnings, err)
		}
	}
	if _, _, err := Parse(`{"language":"en","page":{"stake":"Bet"}}`); err != nil {
		t.Errorf("a reworded English text: %v", err)
	}
}

func TestParse_LeavesOutEmptyAndUnknownTexts(t *testing.T) {
	f, warnings, err := Parse(`{"language":"pt","note":1,"page":{"spin":"Girar","spinn":"x","won":" ","close":null}}`)
	if err != nil || string(f.JSON()) != portuguese(`"spin":"Girar"`) || !strings.Contains(fmt.Sprint(warnings), `ignored: "note", "page.spinn"`) {
		t.Errorf("got %v, %v, %v", f, warnings, err)
	}
}

func TestCompact_AcceptsFilesAsTheyAreSaved(t *testing.T) {
	const saved = "{\r\n  \"language\": \" PT_br\",\r\n  \"page\": {\"spin\": \"J\\u00e1 回す\"}\r\n}\r\n"
	little, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(saved)
	big, _ := unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewEncoder().String(saved)
	for _, text := range []string{saved, "\ufeff" + saved, little, big} {
		compact, err := Compact(strings.NewReader(text))
		if err != nil || !bytes.Contains(compact, []byte(`{"spin":"Já 回す"}`)) {
			t.Fatalf("%q: got %s, %v", text, compact, err)
		}
		if f, _, err := Parse(string(compact)); err != nil || f.Language != "pt-BR" {
			t.Errorf("%q: got %v, %v", text, f, err)
		}
	}
}
