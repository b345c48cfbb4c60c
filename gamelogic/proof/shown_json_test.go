package proof

import (
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
)

func randomText(random *rand.Rand, pieces ...string) string {
	var text strings.Builder
	for range random.IntN(40) {
		text.WriteString(pieces[random.IntN(len(pieces))])
	}
	return text.String()
}

// nestedLength agrees with reading byte by byte, whatever the text contains.
func TestNestedLength(t *testing.T) {
	random, found := rand.New(rand.NewPCG(1, 1)), 0
	for range 20_000 {
		text := "[" + randomText(random, "[", "{", "]", "}", `"`, `"ab"`, ",", "1", "\xdb\xfd\xa2", "[[[[[[[[[[", "]]]]]]]]", "|")
		want, depth, quoted := 0, 0, false
		for i := 0; i < len(text) && want == 0; i++ {
			switch c := text[i]; {
			case c == '"':
				quoted = !quoted
			case !quoted && (c == '[' || c == '{'):
				depth++
			case !quoted && (c == ']' || c == '}'):
				if depth--; depth == 0 {
					want, found = i+1, found+1
				}
			}
		}
		if got := jsonText(text + "        ").nestedLength(); got != want {
			t.Fatalf("%q: got %d, want %d", text, got, want)
		}
	}
	if found < 5000 {
		t.Errorf("only %d texts were closed", found)
	}
}

func TestNext_EscapedQuoteInArray(t *testing.T) {
	if value, rest := jsonText(`["a\"]","b"],"the rest"`).next(); string(value) != `["a\"]","b"]` || string(rest) != `"the rest"` {
		t.Errorf("got %s and %s", value, rest)
	}
}

// Remembered wins are those that reading finds, even after the presentation was overwritten.
func TestNextWin_RemembersExactly(t *testing.T) {
	random, r := rand.New(rand.NewPCG(2, 2)), &winReader{}
	for range 5000 {
		list := jsonText("[" + randomText(random, `{"symbol":"a","win":1},`, `{"symbol":"b","count":2,"win":"5"},`, `{"symbol":"},","win":2},`,
			`{"x":{},"symbol":"c","win":3},`, ` {"symbol":"a","win":1} ,`, `{"symbol":"a","win":1}]`, `{"symbol":"d"`, "7,") + "]")
		rest := list.inside('[')
		for text := range list.elements {
			var got listedWin
			if got, rest = r.nextWin(rest); !reflect.DeepEqual(got, readWin(text)) {
				t.Fatalf("%s: read %s as %+v", list, text, got)
			}
		}
		if got, rest := r.nextWin(rest); got.amount != 0 || len(rest) > 0 {
			t.Fatalf("%s: found %+v and %q after the end", list, got, rest)
		}
		clear(list)
	}
	if len(r.known) == 0 {
		t.Error("no win was remembered")
	}
}
