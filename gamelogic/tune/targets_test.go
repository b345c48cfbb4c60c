package tune

import (
	"reflect"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
)

var twoModes = &gamelogic.Manifest{ID: "owl", Modes: []gamelogic.Mode{{Name: "base"}, {Name: "buy"}}}

func TestParseTargets(t *testing.T) {
	got, err := ParseTargets([]byte(`# a comment
modes:
  base: {hit_frequency: .25, feature_one_in: 1 in 200}
variants:
  88:
    rtp: 88
    modes:
      base: {hit_frequency: Any}
      buy: {rtp: 0.9}
  96-5:
    rtp: 96,5 %
`), twoModes)
	want := []Variant{
		{"96-5", "owl-96-5", []Target{{"base", RTP, 0.965}, {"base", HitFrequency, 0.25}, {"base", Feature, 200}, {"buy", RTP, 0.965}}},
		{"88", "owl-88", []Target{{"base", RTP, 0.88}, {"base", Feature, 200}, {"buy", RTP, 0.9}}},
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestParseTargets_HitFrequency(t *testing.T) {
	parse := func(text string) ([]Variant, error) {
		return ParseTargets([]byte("variants: {96: {rtp: 96%}}\nmodes:\n  base:\n    hit_frequency: "+text), twoModes)
	}
	for text, want := range map[string]float64{
		"1 in 3.2": 0.3125, "1 in 2,5": 0.4, "3.5%": 0.035, "0.035": 0.035, "28": 0.28,
	} {
		if got, err := parse(text); err != nil || got[0].Targets[1] != (Target{"base", HitFrequency, want}) {
			t.Errorf("%s: %v, %v", text, got, err)
		}
	}
	for text, want := range map[string]string{
		"3.5": `write "1 in 3.5" or "3.5%"`, "3,5": "ambiguous", "10": "ambiguous",
		"1 in 0.5": "above 1", "1 in NaN": "above 1",
	} {
		if _, err := parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func TestParseTargets_SharedRTP(t *testing.T) {
	const shared = "modes: {base: {rtp: 96%}}\nvariants:\n  96: {rtp: 0.96}\n"
	_, err := ParseTargets([]byte(shared+"  92: {rtp: 92%}"), twoModes)
	if err == nil || !strings.Contains(err.Error(), `variant "92" has the rtp 92%, but the shared mode base has 96%`) {
		t.Errorf("a contradiction: %v", err)
	}
	got, err := ParseTargets([]byte(shared+"  92: {rtp: 92%, modes: {base: {rtp: 93%}}}"), twoModes)
	if err != nil || got[0].Targets[0].Value != 0.96 || got[1].Targets[0].Value != 0.93 {
		t.Errorf("a variant's own mode: %v, %v", got, err)
	}
}

func TestParseTargets_NamesTheMistake(t *testing.T) {
	for text, want := range map[string]string{
		"":                                                      "empty",
		"variants: [96, 94]":                                    "line 1: the value has the wrong form",
		"variants: {96: {rtp: 96,5%}}":                          "a comma separates",
		"variants:\n\t96: {rtp: 96%}\n#":                        "indented with a tab",
		"variants: {96: {}}":                                    "no rtp for the mode base",
		"variants: {96: {rtp: 101%}}":                           `"101%" is not a proportion`,
		"variants: {96: {rtp: NaN}}":                            "not a proportion",
		"variants: {96: {rpt: 96%}}":                            `unknown key "rpt"`,
		"variants: {../x: {rtp: 96%}}":                          "lower-case letters",
		"variants:\n  96: {rtp: 96%}\n  96: {rtp: 94%}":         "already defined",
		"variants: {96: {rtp: 96%}}\nmodes: {Base: {rtp: 95%}}": `no mode "Base", only base, buy`,
		"variants: {96: {rtp: 96%}}\nmodes: {base: {feature_one_in: 0.005}}": "not a number of rounds",
		"variants: {96: {rtp: 96%}}\nmodes:\n  base:\n    hit_frequency:\n":  "hit_frequency",
		"variants: {96: {rtp: 96%, modes: {ante: {hit_frequency: 20%}}}}":    `variant "96": the game has no mode "ante"`,
	} {
		if _, err := ParseTargets([]byte(text), twoModes); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}
