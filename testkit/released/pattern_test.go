package released

import (
	"encoding/json"
	"strings"
	"testing"
)

func decode(t *testing.T, s string) any {
	t.Helper()
	d := json.NewDecoder(strings.NewReader(s))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		t.Fatal(err)
	}
	return v
}

func TestPattern(t *testing.T) {
	const wallet, other = `"0cb30b8a8b7d663d33639ba1b41011ae-3"`, `"11b30b8a8b7d663d33639ba1b41011ae-41"`
	for _, c := range []struct{ name, first, second, answer, different string }{
		{"the same", `{"a":1,"b":"x"}`, `{"a":1,"b":"x"}`, `{"a":1,"b":"x","more":true}`, ""},
		{"another value", `{"a":1}`, `{"a":1}`, `{"a":2}`, "a: 2 in place of 1"},
		{"a value that changes", `{"a":1}`, `{"a":2}`, `{"a":3}`, ""},
		{"another type", `{"a":1}`, `{"a":2}`, `{"a":"3"}`, `a: "3" in place of "\u003cnumber\u003e"`},
		{"gone", `{"in":{"a":1}}`, `{"in":{"a":2}}`, `{"in":{}}`, "in.a: missing"},
		{"not always there", `{"a":1,"b":1}`, `{"a":1}`, `{"a":1}`, ""},
		{"ids", wallet, other, `"22b30b8a8b7d663d33639ba1b41011ae-7"`, ""},
		{"a short id", wallet, other, `"22b30b8a8b7d663d-7"`, `: "22b30b8a8b7d663d-7" in place of "\u003chex 32\u003e-\u003cdigits\u003e"`},
		{"words", `"lost"`, `"won"`, `"drawn"`, ""},
		{"a longer list", `[1]`, `[1]`, `[1,2]`, ""},
		{"a shorter list", `[1,2]`, `[1,2]`, `[1]`, ": 1 elements in place of 2"},
		{"lists of any length", `[{"a":1}]`, `[{"a":1},{"a":2}]`, `[]`, ""},
		{"and their elements", `[]`, `[{"a":1},{"a":2}]`, `[{"a":1},{}]`, "[1].a: missing"},
	} {
		t.Run(c.name, func(t *testing.T) {
			pattern := Widen(Note(decode(t, c.first)), decode(t, c.second))
			for _, seen := range []string{c.first, c.second} {
				if found := Differences(pattern, decode(t, seen)); len(found) > 0 {
					t.Errorf("%s is not in its own pattern: %q", seen, found)
				}
			}
			if found := strings.Join(Differences(pattern, decode(t, c.answer)), ", "); found != c.different {
				t.Errorf("found %q, want %q", found, c.different)
			}
		})
	}
}
