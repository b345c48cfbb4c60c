package gamerules

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
)

// These limit a comparison, which is part of a response.
const (
	maxChanges     = 1000
	maxChangeBytes = 256 << 10
)

// TooManyChanges tells the reader of an incomplete comparison what to do.
const TooManyChanges = "the rules have more changes than can be listed, so compare the files that edgereel studio show --save-rules writes"

// hanNumerals are the Chinese and Japanese numerals that Unicode classifies as letters.
const hanNumerals = "零一二两兩三四五六七八九十廿卅百千万萬亿億兆半壹壱贰貳弐叁參参肆伍陆陸柒捌玖拾佰仟"

// A concern is the reason why a change may go beyond wording.
type concern int

const (
	onlyWording concern = iota
	removedLanguage
	changedMaths
	changedFigure
	removedText
	renamedSymbol
	exchangedText
)

// openPoints has each concern's sentence, which the affected languages complete.
var openPoints = map[concern]string{
	removedLanguage: "the revision removes the rules",
	changedMaths:    "the pay table or the paylines differ from the approved ones, although the module is the same",
	changedFigure:   "a changed text has a figure",
	removedText:     "a text was removed or moved",
	renamedSymbol:   "a symbol has another name",
	exchangedText:   "a title or label has taken the wording of another",
}

// Change is one text, prize or payline that differs.
type Change struct {
	// Language is empty for what all languages share.
	Language string
	// Path is the place in the new file, or in the old one if the text was removed.
	Path string
	// Old is empty if the text was added, and New if it was removed.
	Old, New string

	concern concern
}

// Material reports whether the change may go beyond wording.
func (c Change) Material() bool { return c.concern != onlyWording }

// Comparison lists how two sets of rules differ.
type Comparison struct {
	Changes []Change
	// Incomplete is true if the comparison stopped at its size limit.
	Incomplete bool

	sizeBytes int
}

// Compare returns what players would read differently. Either argument may be nil. A new language
// is compared with the one that its players got before.
func Compare(old, revised *Rules) *Comparison {
	old, revised = cmp.Or(old, &Rules{}), cmp.Or(revised, &Rules{})
	c := &Comparison{}
	for _, tag := range slices.Sorted(maps.Keys(old.Languages)) {
		if _, kept := revised.Languages[tag]; !kept {
			c.add(Change{Path: "languages", Old: tag, concern: removedLanguage})
		}
	}
	for _, e := range slices.Concat(align(old.payRows(), revised.payRows()), align(old.lineRows(), revised.lineRows())) {
		c.add(Change{Path: e.path(), Old: e.old.text, New: e.revised.text, concern: changedMaths})
	}
	if old.DefaultLanguage != revised.DefaultLanguage {
		c.add(Change{Path: "default_language", Old: old.DefaultLanguage, New: revised.DefaultLanguage})
	}
	for _, tag := range slices.Sorted(maps.Keys(revised.Languages)) {
		if c.Incomplete {
			break
		}
		before, existed := old.Languages[tag]
		if !existed {
			before = old.Languages[old.closest(tag)]
			c.add(Change{Path: "languages", New: tag})
		}
		c.addTexts(tag, before, revised.Languages[tag])
	}
	return c
}

func (c *Comparison) add(change Change) {
	c.sizeBytes += len(change.Language) + len(change.Path) + len(change.Old) + len(change.New)
	if c.Incomplete = len(c.Changes) == maxChanges || c.sizeBytes > maxChangeBytes; !c.Incomplete {
		c.Changes = append(c.Changes, change)
	}
}

func (c *Comparison) addTexts(tag string, old, revised Texts) {
	edits := slices.Concat(align(old.prose(), revised.prose()), match(old.labels(), revised.labels()))
	fold := func(text string) string { return strings.ToLower(strings.TrimSpace(text)) }
	given := map[string]int{} // how often each wording was given up
	for _, e := range edits {
		given[fold(e.old.text)]++
	}
	for _, e := range edits {
		change := Change{Language: tag, Path: e.path(), Old: e.old.text, New: e.revised.text}
		switch {
		case hasFigure(change.Old) || hasFigure(change.New):
			change.concern = changedFigure
		case change.New == "":
			change.concern = removedText
		case e.revised.kind == symbolName: // it labels prizes, and without a name players see the key
			change.concern = renamedSymbol
		case e.revised.kind != paragraph && fold(change.New) != fold(change.Old) && given[fold(change.New)] > 0:
			change.concern = exchangedText
		}
		c.add(change)
	}
}

// hasFigure finds the numerals of every script, including fractions and superscripts.
func hasFigure(text string) bool {
	return strings.ContainsFunc(text, func(r rune) bool {
		return unicode.IsNumber(r) || r > unicode.MaxLatin1 && strings.ContainsRune(hanNumerals, r)
	})
}

// OpenPoints returns one short sentence for each kind of material change.
func (c *Comparison) OpenPoints() (open []string) {
	languages := map[concern][]string{}
	for _, change := range c.Changes {
		tag := change.Language
		if change.concern == removedLanguage {
			tag = change.Old
		}
		if change.Material() {
			languages[change.concern] = append(languages[change.concern], tag)
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(languages)) {
		sentence := openPoints[kind]
		if kind != changedMaths {
			sentence += " in " + shortList(slices.Compact(languages[kind]))
		}
		open = append(open, sentence)
	}
	if c.Incomplete {
		open = append(open, TooManyChanges)
	}
	return open
}

// shortList keeps a sentence short enough for the registry.
func shortList(items []string) string {
	const maxBytes = 300
	list := fmt.Sprintf("%.40s", items[0])
	for i, item := range items[1:] {
		if len(list)+len(item) > maxBytes {
			return fmt.Sprintf("%s and %d more", list, len(items)-1-i)
		}
		list += ", " + item
	}
	return list
}
