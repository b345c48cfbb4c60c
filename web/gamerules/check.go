package gamerules

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/language"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/paytable"
)

// The limits of texts are in characters.
const (
	maxLabel       = 60
	maxDescription = 300
	maxParagraph   = 2000

	maxSymbols = 100
	maxLines   = 200
	maxSide    = 12 // reels or rows
)

// Check returns an error unless text holds valid rules for the game with this manifest.
func Check(text []byte, manifest *gamelogic.Manifest) error {
	r, err := Decode(text)
	if err != nil {
		return err
	}
	if r.Version != 1 {
		return fmt.Errorf(`key "rules" is %d, but the supported format is 1`, r.Version)
	}
	if _, found := r.Languages[r.DefaultLanguage]; !found {
		return fmt.Errorf("default_language is %.40q, which is not a key of languages", r.DefaultLanguage)
	}
	return cmp.Or(r.check(), each("languages", r.Languages, func(tag string, texts Texts) error {
		if _, err := language.Raw.Parse(tag); err != nil || strings.Contains(tag, "_") {
			return errors.New("the key is not a language tag such as en or pt-BR")
		}
		return cmp.Or(checkSections(texts.Sections), texts.checkLabels(manifest))
	}))
}

func (m Maths) check() error {
	if len(m.PayTable) > maxSymbols || len(m.Lines) > maxLines {
		return fmt.Errorf("the limits are %d symbols in pay_table and %d lines", maxSymbols, maxLines)
	}
	for i, row := range m.PayTable {
		if err := checkText("symbol", row.Symbol, maxLabel); err != nil {
			return fmt.Errorf("pay_table[%d]: %w", i, err)
		}
		if len(row.Pays) == 0 || slices.ContainsFunc(row.Pays, paytable.Pay.Malformed) {
			return fmt.Errorf(`pay_table[%d] needs pays, each with a count such as "3", "8-9" or "10+" and a win_x such as "2.5"`, i)
		}
	}
	for i, line := range m.Lines {
		if len(line) == 0 || len(line) > maxSide || slices.Min(line) < 0 || slices.Max(line) >= maxSide {
			return fmt.Errorf("lines[%d] must have 1 to %d rows, each from 0 to %d", i, maxSide, maxSide-1)
		}
	}
	return nil
}

func checkSections(sections []Section) error {
	if len(sections) == 0 {
		return errors.New("sections is empty")
	}
	for i, section := range sections {
		err := checkText("title", section.Title, maxLabel)
		if len(section.Paragraphs) == 0 {
			err = errors.New("paragraphs is empty")
		}
		for _, paragraph := range section.Paragraphs {
			err = cmp.Or(err, checkText("a paragraph", paragraph, maxParagraph))
		}
		if err != nil {
			return fmt.Errorf("sections[%d]: %w", i, err)
		}
	}
	return nil
}

func (t Texts) checkLabels(manifest *gamelogic.Manifest) error {
	for _, action := range manifest.Actions {
		if n := len(t.Actions[action.Name].Choices); n != int(action.Choices) {
			return fmt.Errorf("actions.%s has %d choices, but the manifest declares %d", action.Name, n, action.Choices)
		}
	}
	checkName := func(_, text string) error { return checkText("the name", text, maxLabel) }
	checkMode := func(name string, label Label) error {
		if !slices.ContainsFunc(manifest.Modes, func(m gamelogic.Mode) bool { return m.Name == name }) {
			return errors.New("the manifest has no such mode")
		}
		return label.check()
	}
	checkAction := func(name string, action Action) error {
		if !slices.ContainsFunc(manifest.Actions, func(a gamelogic.Action) bool { return a.Name == name }) {
			return errors.New("the manifest has no such action")
		}
		err := action.check()
		for _, choice := range action.Choices {
			err = cmp.Or(err, choice.check())
		}
		return err
	}
	return cmp.Or(each("symbols", t.Symbols, checkName), each("features", t.Features, checkName), each("modes", t.Modes, checkMode), each("actions", t.Actions, checkAction))
}

func (l Label) check() error {
	if err := checkText("label", l.Text, maxLabel); err != nil || l.Description == "" {
		return err
	}
	return checkText("description", l.Description, maxDescription)
}

// checkText also rejects bidirectional overrides, which could reverse the digits of a price
// that follows the text.
func checkText(what, text string, maxCharacters int) error {
	switch {
	case strings.TrimSpace(text) == "" || utf8.RuneCountInString(text) > maxCharacters:
		return fmt.Errorf("%s must have 1 to %d characters", what, maxCharacters)
	case strings.ContainsFunc(text, unicode.IsControl) || strings.ContainsAny(text, "\u202d\u202e"):
		return fmt.Errorf("%s has a line break or another control character", what)
	}
	return nil
}

// each checks an object's members in the order of their keys, and names the first invalid one.
func each[V any](path string, members map[string]V, check func(string, V) error) error {
	for _, key := range slices.Sorted(maps.Keys(members)) {
		if err := check(key, members[key]); err != nil {
			return fmt.Errorf("%s[%.60q]: %w", path, key, err)
		}
	}
	return nil
}
