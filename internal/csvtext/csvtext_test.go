package csvtext_test

import (
	"encoding/csv"
	"encoding/json"
	"math/rand/v2"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/internal/csvtext"
)

func TestEscape(t *testing.T) {
	var cells map[string]string
	content, err := os.ReadFile("testdata/cells.json")
	if err == nil {
		err = json.Unmarshal(content, &cells)
	}
	if err != nil || len(cells) == 0 {
		t.Fatal(cells, err)
	}
	for text, want := range cells {
		if got := csvtext.Escape(text); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}

func TestWriter_TextStaysTextAndDistinct(t *testing.T) {
	random, letters := rand.New(rand.NewPCG(1, 2)), []rune("a1 ,;\t\n\"'=+-@＝")
	added, formula := regexp.MustCompile(`(^|[;\t\r\n])'`), regexp.MustCompile(`[;\t\n][ "]*[-=+@＝]|^[ "]*[-=+@＝]`)
	for range 20_000 {
		text := ""
		for range random.IntN(7) {
			text += string(letters[random.IntN(len(letters))])
		}
		var out strings.Builder
		if err := csvtext.NewWriter(&out).WriteAll([][]string{{csvtext.Escape(text), "5"}}); err != nil {
			t.Fatal(err)
		}
		if formula.MatchString(out.String()) {
			t.Fatalf("%q is written as %q, in which a cell can begin with a formula", text, out.String())
		}
		row, err := csv.NewReader(strings.NewReader(out.String())).Read()
		if err != nil || len(row) != 2 || added.ReplaceAllString(row[0], "$1") != text {
			t.Fatalf("%q is read back as %q, %v", text, row, err)
		}
	}
}
