package yamledit

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

type Inner struct {
	Depth uint32 `yaml:"depth"`
}

type settings struct {
	Inner  `yaml:",inline"`
	ID     string           `yaml:"id"`
	Cycle  int64            `yaml:"cycle_ms"`
	Shards *int             `yaml:"shards"`
	Hours  float64          `yaml:"hours"`
	Levels []int            `yaml:"levels"`
	ByName map[string]Inner `yaml:"by_name"`
	Any    any
}

func TestDecode_ReadsNumbersInDecimal(t *testing.T) {
	for text, want := range map[string]settings{
		"cycle_ms: 05000":                    {Cycle: 5000},
		"cycle_ms: -010":                     {Cycle: -10},
		"cycle_ms: 0_010":                    {Cycle: 10},
		"cycle_ms: !!int 010":                {Cycle: 10},
		"cycle_ms: 000":                      {},
		"cycle_ms:\n  010 # ten":             {Cycle: 10},
		"levels: [010, 0900, 0x10, 1e3]":     {Levels: []int{10, 900, 16, 1000}},
		"{shards: 012, depth: 010}":          {Shards: new(12), Inner: Inner{10}},
		"hours: 024":                         {Hours: 24},
		"hours: 0.5":                         {Hours: 0.5},
		"{id: &x 0010, cycle_ms: *x}":        {ID: "0010", Cycle: 10},
		"{cycle_ms: &x 0010, id: *x}":        {ID: "0010", Cycle: 10},
		"by_name: {007: {depth: 010}}":       {ByName: map[string]Inner{"007": {10}}},
		"<<: [{cycle_ms: 010}, {id: 010}]":   {ID: "010", Cycle: 10},
		`any: {a: [010, 0900, "010", 2.50]}`: {Any: map[string]any{"a": []any{10, 900, "010", 2.5}}},
	} {
		var got settings
		if err := Decode([]byte(text), &got, "the guide"); err != nil || !cmp.Equal(got, want) {
			t.Errorf("%q: %v\n%s", text, err, cmp.Diff(want, got))
		}
	}
}

func TestDecode_NamesTheMistake(t *testing.T) {
	for text, want := range map[string]string{
		"id: a\ncycle_ms: 2.50":           "line 2: 2.50 is not a whole number",
		"levels: [100.00]":                "line 1: 100.00 is not a whole number",
		"levels: [15e-1]":                 "line 1: 15e-1 is not a whole number",
		"id: a\ncycle: 1":                 `line 2: unknown key "cycle"`,
		"# nothing":                       "the file is empty",
		"id: a\n---\nid: b":               "the file has more than one document",
		"by_name:\n\ta: {depth: 1}\n":     "(line 2 is indented with a tab: use spaces)",
		"{\n\t\"cycle\": 1\n}":            `line 2: unknown key "cycle"`,
		"# JSON\n{\n\t\"cycle\": 1\n}\n ": `line 3: unknown key "cycle"`,
	} {
		if err := Decode([]byte(text), new(settings), "the guide"); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}

func TestUnmarshal_RefusesAnAliasThatContainsItself(t *testing.T) {
	if err := Unmarshal([]byte("any: &x [010, *x]"), new(settings)); err == nil {
		t.Error("it was accepted")
	}
}
