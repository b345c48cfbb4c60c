package tune

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/internal/yamledit"
)

// MaxVariants is the most variants of one run.
const MaxVariants = 8

// Figure names what a target is for, as the PAR sheet does.
type Figure string

// The figures that can have a target.
const (
	RTP          Figure = "rtp"
	HitFrequency Figure = "hit_frequency"
	Feature      Figure = "feature_one_in"
)

// Target is the wanted value of a figure of one mode.
type Target struct {
	Mode   string  `json:"mode"`
	Figure Figure  `json:"figure"`
	Value  float64 `json:"target"`
}

// Variant is one member of a family of games.
type Variant struct {
	Name    string
	ID      string // of its game
	Targets []Target
}

type targetsFile struct {
	Variants map[string]struct {
		RTP   proportion             `yaml:"rtp"`
		Modes map[string]modeTargets `yaml:"modes"`
	} `yaml:"variants"`
	Modes map[string]modeTargets `yaml:"modes"`
}

type modeTargets struct {
	RTP          proportion `yaml:"rtp"`
	HitFrequency frequency  `yaml:"hit_frequency"`
	FeatureOneIn oneIn      `yaml:"feature_one_in"`
}

// A proportion, frequency or oneIn is 0 if the file omits it, and anyValue if the file waives it.
type (
	proportion float64
	frequency  float64
	oneIn      float64
)

const anyValue = -1

// UnmarshalYAML reads 96.5%, 96,5 %, 96.5, 0.965 or any.
func (p *proportion) UnmarshalYAML(node *yaml.Node) error {
	text, percent := strings.CutSuffix(strings.TrimSpace(node.Value), "%")
	v, err := parseDecimal(text)
	if percent || v > 1 {
		v = math.Round(v*1e8) / 1e10
	}
	if strings.EqualFold(text, "any") {
		v = anyValue
	} else if err != nil || !(v > 0 && v < 1) {
		return fmt.Errorf("line %d: %.32q is not a proportion between 0 and 100%%: write 96.5%%, 0.965 or any", node.Line, node.Value)
	}
	*p = proportion(v)
	return nil
}

// UnmarshalYAML reads a proportion, or odds such as 1 in 3.5. It refuses a bare 3.5, which is a
// percentage here, but the odds in Stake Engine's math-sdk.
func (f *frequency) UnmarshalYAML(node *yaml.Node) error {
	text, isOdds := strings.CutPrefix(strings.ToLower(strings.TrimSpace(node.Value)), "1 in ")
	v, err := parseDecimal(text)
	isValidOdds := err == nil && v > 1 && v <= 1e5
	isAmbiguous := err == nil && v >= 1 && v <= 10
	switch {
	case isOdds && isValidOdds:
		*f = frequency(1 / v)
		return nil
	case isOdds:
		return fmt.Errorf("line %d: %.32q needs a number of rounds above 1 and up to 100000, like 1 in 3.5",
			node.Line, node.Value)
	case isAmbiguous:
		return fmt.Errorf(`line %d: the hit frequency %g is ambiguous: write "1 in %[2]g" or "%[2]g%%"`, node.Line, v)
	}
	return (*proportion)(f).UnmarshalYAML(node)
}

func parseDecimal(text string) (float64, error) {
	return strconv.ParseFloat(strings.Replace(strings.TrimSpace(text), ",", ".", 1), 64)
}

// UnmarshalYAML reads 200, 1 in 200 or any.
func (o *oneIn) UnmarshalYAML(node *yaml.Node) error {
	v, err := strconv.ParseFloat(strings.TrimPrefix(node.Value, "1 in "), 64)
	if strings.EqualFold(node.Value, "any") {
		v = anyValue
	} else if err != nil || !(v >= 1 && v <= 1e5) {
		return fmt.Errorf("line %d: %.32q is not a number of rounds from 1 to 100000: write 200 for once in 200 rounds, or any", node.Line, node.Value)
	}
	*o = oneIn(v)
	return nil
}

var commaInBraces = regexp.MustCompile(`\{[^}]*\d,\d`)

// ParseTargets reads a game's targets from YAML. It returns the variants with the highest RTP first.
func ParseTargets(text []byte, m *gamelogic.Manifest) ([]Variant, error) {
	var file targetsFile
	if err := yamledit.Decode(text, &file, "`edgereel studio tune --help`"); err != nil {
		if commaInBraces.Match(text) {
			return nil, fmt.Errorf("%w (inside braces a comma separates entries: write 96.5 or 1500)", err)
		}
		return nil, err
	}
	if n := len(file.Variants); n == 0 || n > MaxVariants {
		return nil, fmt.Errorf("it has %d variants, but must have 1 to %d", n, MaxVariants)
	}
	if err := cmp.Or(yamledit.RefuseBlankKeys(text), yamledit.RequireValues(text, string(RTP), string(HitFrequency), string(Feature)), knownModes(file.Modes, m)); err != nil {
		return nil, err
	}
	var variants []Variant
	for _, name := range slices.Sorted(maps.Keys(file.Variants)) {
		own, v := file.Variants[name], Variant{Name: name, ID: familyOf(m) + "-" + name}
		if err := cmp.Or(knownModes(own.Modes, m), checkName(m, name)); err != nil {
			return nil, fmt.Errorf("variant %q: %w", name, err)
		}
		for _, mode := range m.Modes {
			first, shared := own.Modes[mode.Name], file.Modes[mode.Name]
			contradicts := shared.RTP > 0 && own.RTP > 0 && shared.RTP != own.RTP
			if contradicts && first.RTP == 0 {
				return nil, fmt.Errorf("variant %q has the rtp %.6g%%, but the shared mode %s has %.6g%%: "+
					"remove one, or move the mode's rtp into the variant's own modes",
					name, 100*own.RTP, mode.Name, 100*shared.RTP)
			}
			rtp := cmp.Or(first.RTP, shared.RTP, own.RTP)
			if rtp == 0 {
				return nil, fmt.Errorf("variant %q has no rtp for the mode %s", name, mode.Name)
			}
			v.Targets = append(v.Targets,
				Target{mode.Name, RTP, float64(rtp)},
				Target{mode.Name, HitFrequency, float64(cmp.Or(first.HitFrequency, shared.HitFrequency))},
				Target{mode.Name, Feature, float64(cmp.Or(first.FeatureOneIn, shared.FeatureOneIn))})
		}
		v.Targets = slices.DeleteFunc(v.Targets, func(t Target) bool { return t.Value <= 0 })
		variants = append(variants, v)
	}
	slices.SortStableFunc(variants, func(a, b Variant) int { return cmp.Compare(file.Variants[b.Name].RTP, file.Variants[a.Name].RTP) })
	return variants, nil
}

func knownModes(modes map[string]modeTargets, m *gamelogic.Manifest) error {
	for _, name := range slices.Sorted(maps.Keys(modes)) {
		if _, ok := m.Mode(name); !ok {
			var names []string
			for _, mode := range m.Modes {
				names = append(names, mode.Name)
			}
			return fmt.Errorf("the game has no mode %q, only %s", name, strings.Join(names, ", "))
		}
	}
	return nil
}

var variantName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]*$`)

func checkName(m *gamelogic.Manifest, variant string) error {
	const longestID = 63
	if most := longestID - len(familyOf(m)) - 1; !variantName.MatchString(variant) || len(variant) > most {
		return fmt.Errorf("its name must have at most %d lower-case letters, digits and dashes, like 96 or 96-5", most)
	}
	return nil
}

func familyOf(m *gamelogic.Manifest) string { return cmp.Or(m.Family, m.ID) }
