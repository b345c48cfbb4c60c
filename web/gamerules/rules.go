// Package gamerules reads and validates what a release tells its players: its rules, pay table
// and labels, by language. docs/reference/game-releases.md#rules describes the format.
package gamerules

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/edgereel/edgereel/gamelogic/paytable"
)

// MaxBytes limits the rules of a release, in all languages together.
const MaxBytes = 512 << 10

var errTooLarge = fmt.Errorf("the rules are larger than %d KiB", MaxBytes>>10)

// Rules is the content of a rules file.
type Rules struct {
	Version         int    `json:"rules"`
	DefaultLanguage string `json:"default_language"`
	Maths
	Languages map[string]Texts `json:"languages"`
}

// Maths is the part of the rules that all languages share.
type Maths struct {
	PayTable []paytable.SymbolPays `json:"pay_table,omitempty"`
	// Lines has each payline's row on each reel, counted from 0 at the top.
	Lines [][]int `json:"lines,omitempty"`
}

// Texts holds one language. Its keys are the names in the manifest and in presentations.
type Texts struct {
	Sections []Section         `json:"sections"`
	Symbols  map[string]string `json:"symbols,omitempty"`
	Features map[string]string `json:"features,omitempty"`
	Modes    map[string]Label  `json:"modes,omitempty"`
	Actions  map[string]Action `json:"actions,omitempty"`
}

// Section is a titled part of the rules.
type Section struct {
	Title      string   `json:"title"`
	Paragraphs []string `json:"paragraphs"`
}

// Label names and explains something that a player can choose.
type Label struct {
	Text        string `json:"label"`
	Description string `json:"description,omitempty"`
}

// Action labels an action and each of its choices.
type Action struct {
	Label
	Choices []Label `json:"choices,omitempty"`
}

// Decode parses rules without validating their content. It rejects unknown keys.
func Decode(text []byte) (*Rules, error) {
	switch {
	case len(text) > MaxBytes:
		return nil, errTooLarge
	case !utf8.Valid(text):
		return nil, errors.New("the text is not UTF-8")
	}
	if syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal(text, new(json.RawMessage))); ok {
		return nil, fmt.Errorf("line %d: %w", 1+bytes.Count(text[:syntax.Offset], []byte("\n")), syntax)
	}
	rules, decoder := &Rules{}, json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	err := decoder.Decode(rules)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return nil, fmt.Errorf("key %q cannot be a JSON %s", wrong.Field, wrong.Value)
	}
	return rules, err
}

// HasPayTable reports whether the rules, which may be nil, promise any prize.
func (r *Rules) HasPayTable() bool { return r != nil && len(r.PayTable) > 0 }

// localized is the rules in one language.
type localized struct {
	Language string `json:"language"`
	Maths
	Texts
}

// In returns the maths and the texts of the closest language as one JSON object.
func (r *Rules) In(language string) (string, error) {
	language = r.closest(language)
	text, err := json.Marshal(localized{language, r.Maths, r.Languages[language]})
	return string(text), err
}

// closest shortens a tag until it matches. For pt-BR, it tries pt-BR, pt, and then pt-PT.
func (r *Rules) closest(language string) string {
	tags := slices.Sorted(maps.Keys(r.Languages))
	for parts := strings.Split(strings.ToLower(language), "-"); len(parts) > 0; parts = parts[:len(parts)-1] {
		for _, tag := range tags {
			if strings.HasPrefix(strings.ToLower(tag)+"-", strings.Join(parts, "-")+"-") {
				return tag
			}
		}
	}
	return r.DefaultLanguage
}
