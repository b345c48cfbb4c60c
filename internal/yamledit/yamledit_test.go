package yamledit

import (
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestRewrite(t *testing.T) {
	edit := func(root *yaml.Node) {
		Set(Value(root, "a"), "b", "12")
		Delete(root, "old")
	}
	for text, want := range map[string]string{
		"a:\n  b: 1 # why\n  c: 2\n":              "a:\n  b: 12 # why\n  c: 2\n",
		"a: {c: 2}\n":                             "a: {c: 2, b: 12}\n",
		"a:\n":                                    "a: {b: 12}\n",
		"z: old\nold: 1\n":                        "z: old\na: {b: 12}\n",
		"z: &x 1\na: {b: *x}\n":                   "z: 1\na: {b: 12}\n",
		"a: {b: &x 1}\nz: *x\n":                   "a: {b: 12}\nz: 1\n",
		"z: &x {b: 1}\na: *x\n":                   "z: {b: 1}\na: {b: 12}\n",
		"<<: {a: {c: 2}, old: 1}\n":               "a: {c: 2, b: 12}\n",
		"a: {<<: [{c: 1, d: 1}, {d: 2}], c: 3}\n": "a: {c: 3, d: 1, b: 12}\n",
	} {
		if got, err := Rewrite([]byte(text), edit); err != nil || string(got) != want {
			t.Errorf("%q became %q, %v; want %q", text, got, err, want)
		}
	}
	for _, text := range []string{"", "- a\n", "a: {", "a: &x [*x]"} {
		if _, err := Rewrite([]byte(text), edit); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}
