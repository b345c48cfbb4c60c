package gamerules

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/games"
)

var manifest = &gamelogic.Manifest{Modes: []gamelogic.Mode{{Name: "buy"}}, Actions: []gamelogic.Action{{Name: "spin"}, {Name: "pick", Choices: 2}}}

// example returns the rules file in the manual.
func example(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/reference/game-releases.md")
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ := strings.Cut(string(page), "```json\n")
	text, _, _ = strings.Cut(text, "\n```")
	return text
}

func TestCheck_NamesTheCause(t *testing.T) {
	for _, c := range [][3]string{
		{`"rules": 1`, `"rules": 2`, "supported format"},
		{`"rules": 1,`, `"rules": 1,,`, "line 2"},
		{`"lines"`, `"line"`, "unknown field"},
		{`"en",`, `"de",`, "default_language"},
		{`"en": {`, `"a b": {}, "en": {`, "not a language tag"},
		{`"en": {`, `"de": {}, "en": {`, "sections is empty"},
		{`"2.5"`, `2.5`, "JSON number"},
		{`"2.5"`, `"2,5"`, "pay_table[0]"},
		{`[0, 1, 2]`, `[0, -1, 2]`, "lines[1]"},
		{`"buy"`, `"bonus"`, "no such mode"},
		{`"spin"`, `"turn"`, "no such action"},
		{`{"label": "Left chest"}, `, ``, "the manifest declares 2"},
		{`Left chest`, `\u202e`, "control character"},
		{`Left chest`, "\xe9", "not UTF-8"},
		{`Left chest`, strings.Repeat("x", 61), "1 to 60"},
		{`Left chest`, strings.Repeat("x", MaxBytes), "512 KiB"},
	} {
		if err := Check([]byte(strings.Replace(example(t), c[0], c[1], 1)), manifest); err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("with %.30q: got %v, want %q", c[1], err, c[2])
		}
	}
}

func TestFilesFromWindowsReachTheSheet(t *testing.T) {
	path := filepath.Join(t.TempDir(), "rules.json")
	wide, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().Bytes([]byte(example(t)))
	if err := os.WriteFile(path, wide, 0o600); err != nil {
		t.Fatal(err)
	}
	rules, err := Load(path, manifest)
	if err != nil {
		t.Fatal(err)
	}
	sheet, err := AddToSheet(append([]byte("\ufeff"), games.All()[0].Par...), rules)
	if err != nil {
		t.Fatal(err)
	}
	if parsed, err := gate.ParsePAR(sheet); err != nil || string(parsed.Rules) != example(t) {
		t.Errorf("the sheet does not have the rules: %v", err)
	}
	if _, err := AddToSheet(sheet, rules); err == nil {
		t.Error("the rules were added twice")
	}
}

func TestClosestLanguage(t *testing.T) {
	rules := Rules{DefaultLanguage: "en", Languages: map[string]Texts{"de": {}, "de-CH": {}, "en": {}, "fil": {}, "pt-PT": {}}}
	for asked, want := range map[string]string{"de-ch": "de-CH", "de-AT": "de", "pt-BR": "pt-PT", "fi": "en", "": "en"} {
		if got := rules.closest(asked); got != want {
			t.Errorf("%q gets %q, want %q", asked, got, want)
		}
	}
}
